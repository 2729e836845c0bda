/**
 * Builds the settings for writing an RDB file from the configuration and the server's current
 * state.
 */

import {
  formatGroupRecord,
  GROUP_AUX_FIELD,
  type GroupRecord,
} from '../../formats/group-record.js';
import { UsageField } from '../../formats/rdb/entry-encoder.js';
import { RdbVersion } from '../../formats/rdb/format.js';
import type { ModuleData } from '../../formats/rdb/module-data.js';
import { forcedVersion, streamLossText, streamsVersion } from '../../formats/rdb/needed-version.js';
import type { SaveSettings } from '../../formats/rdb/save-file.js';
import type { BacklenSettings } from '../../formats/rdb/walk-stream.js';
import { RdbFormat } from '../../formats/snapshot/rdb-format.js';
import { StreamedRdb } from '../../formats/snapshot/streamed-rdb.js';
import { counterDecayMinutes, isIdlePolicy, isLfuPolicy } from '../../keyspace/access-clock.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import type { StreamPosition } from '../../server/api/replication/replication.js';
import { OWN_VERSION } from './dialect.js';

export interface RdbSettingsParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly keyspace: Keyspace;
  readonly log: Log;
  usedBytes(): number;
  /** The AUX fields that pass the JSON dialect on (dialect.ts). */
  dialectFields(): [string, string][];
  /** The source code of all function libraries. */
  functions(): readonly Uint8Array[];
  /** Auxiliary data of modules. */
  moduleData(): readonly ModuleData[];
  /** The replication ID and offset of the data set, if it has valid ones. */
  position(): StreamPosition | undefined;
  /** Its position in a synchronous group, if it has one. */
  groupRecord(): GroupRecord | undefined;
}

/** What the replicas of a full sync read. */
export interface SyncEncoding extends BacklenSettings {
  readonly version: number;
}

/** Must be called at the cut. @param isAofBase whether the file is an AOF base file */
export function rdbSettings(parts: RdbSettingsParts, isAofBase: boolean): SaveSettings {
  const { config, keyspace, log } = parts;
  const named = config.values['rdb-version'];
  if (named === 'auto') return settingsOf(parts, undefined, isAofBase);
  const version = Number(named);
  if (
    version === RdbVersion.Valkey &&
    forcedVersion(keyspace.databases, []) > RdbVersion.FieldExpiry
  ) {
    log.warning(
      'RDB version 80 cannot hold arrays, set member TTLs, blessed keys, or streams that use ' +
        "IDMP or XNACK. Saving in Redis 8's format, which Valkey cannot read.",
    );
    return settingsOf(parts, undefined, isAofBase);
  }
  if (version < RdbVersion.SetListpacks && version < streamsVersion(keyspace.databases))
    log.warning(`${streamLossText(version)}. To save them, set rdb-version auto.`);
  return settingsOf(parts, version, isAofBase);
}

/** For a file that must not say where its data is in the replication stream. */
export function withoutPosition<Parts extends RdbSettingsParts>(parts: Parts): Parts {
  return { ...parts, position: () => undefined, groupRecord: () => undefined };
}

/** The format for a disk-based full sync. Must be called at the cut. */
export function replicaRdb(parts: RdbSettingsParts, encoding: SyncEncoding): RdbFormat {
  return new RdbFormat({ ...settingsOf(parts, encoding.version, false), ...encoding });
}

function settingsOf(
  parts: RdbSettingsParts,
  version: number | undefined,
  isAofBase: boolean,
): SaveSettings {
  const { clock, config, functions, moduleData, usedBytes } = parts;
  const { values } = config;
  return {
    version,
    isNarrow: values['rdb-stream-backlen'] === 'narrow',
    usage: usageField(values['maxmemory-policy']),
    lfuDecayMinutes: counterDecayMinutes(values),
    functions: functions(),
    moduleData: moduleData(),
    compresses: values.rdbcompression,
    sums: values.rdbchecksum,
    syncs: isAofBase
      ? values['aof-rewrite-incremental-fsync']
      : values['rdb-save-incremental-fsync'],
    delayUs: values['rdb-key-save-delay'],
    auxFields: [
      ['redis-ver', OWN_VERSION],
      ['redis-bits', '64'],
      ['ctime', String(Math.floor(clock.now() / 1000))],
      ['used-mem', String(usedBytes())],
      ...(isAofBase ? [] : positionAuxFields(parts.position())),
      ...groupAuxFields(parts.groupRecord()),
      ...parts.dialectFields(),
      ['aof-base', isAofBase ? '1' : '0'],
    ],
  };
}

export function rdbFormat(parts: RdbSettingsParts, isAofBase: boolean): RdbFormat {
  return new RdbFormat(rdbSettings(parts, isAofBase));
}

/**
 * The format for a diskless full sync. Must be called at the cut.
 * @param part the replicas' filter; undefined for all keys and functions
 */
export function streamedRdb(
  parts: RdbSettingsParts,
  encoding: SyncEncoding,
  part: 'functions' | 'nothing' | undefined,
): StreamedRdb {
  const settings = { ...settingsOf(parts, encoding.version, false), ...encoding };
  if (part === undefined) return new StreamedRdb(parts.keyspace, settings);
  const functions = part === 'functions' ? settings.functions : [];
  return new StreamedRdb({ databases: [] }, { ...settings, functions, moduleData: [] });
}

function positionAuxFields(position: StreamPosition | undefined): [string, string][] {
  if (position === undefined) return [];
  return [
    ['repl-stream-db', String(position.db)],
    ['repl-id', position.id],
    ['repl-offset', String(position.offset)],
  ];
}

function groupAuxFields(record: GroupRecord | undefined): [string, string][] {
  return record === undefined ? [] : [[GROUP_AUX_FIELD, formatGroupRecord(record)]];
}

function usageField(policy: string): number {
  if (isIdlePolicy(policy)) return UsageField.Idle;
  return isLfuPolicy(policy) ? UsageField.Freq : UsageField.None;
}
