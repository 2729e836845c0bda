/** How RDB files are to be written, as the configuration and the moment have it. */
import { isIdlePolicy, isLfuPolicy } from '../../../keyspace/access-clock.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { UsageField } from '../../../persistence/rdb/entry-encoder.js';
import { RdbVersion } from '../../../persistence/rdb/format.js';
import type { ModuleData } from '../../../persistence/rdb/module-data.js';
import { streamLossText, streamsVersion } from '../../../persistence/rdb/needed-version.js';
import type { SaveSettings } from '../../../persistence/rdb/save-file.js';
import { RdbFormat } from '../../../persistence/snapshot/rdb-format.js';
import { StreamedRdb } from '../../../persistence/snapshot/streamed-rdb.js';
import { REDIS_VERSION } from '../../../platform/version.js';
import type { Clock } from '../../api/clock.js';
import type { Config } from '../../api/config.js';
import type { Log } from '../../api/log.js';
import type { StreamPosition } from '../../api/replication.js';

export interface RdbSettingsParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly keyspace: Keyspace;
  readonly log: Log;
  usedBytes(): number;
  /** The code of all libraries of functions. */
  functions(): readonly Uint8Array[];
  /** What modules had written into the data that were loaded. */
  moduleData(): readonly ModuleData[];
  /** Where the data are in the history that replicas share; undefined: in none. */
  position(): StreamPosition | undefined;
}

/** To be called at the cut. @param isAofBase whether the file begins an append-only file */
export function rdbSettings(parts: RdbSettingsParts, isAofBase: boolean): SaveSettings {
  const { config, keyspace, log } = parts;
  const named = config.values['rdb-version'];
  if (named === 'auto') return settingsOf(parts, undefined, isAofBase);
  const version = Number(named);
  if (version < RdbVersion.SetListpacks && version < streamsVersion(keyspace.databases))
    log.warning(`${streamLossText(version)}. To save them, set rdb-version auto.`);
  return settingsOf(parts, version, isAofBase);
}

/** For a file that is sent to replicas. To be called at the cut. */
export function replicaRdb(parts: RdbSettingsParts, version: number): RdbFormat {
  return new RdbFormat(settingsOf(parts, version, false));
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
    usage: usageField(values['maxmemory-policy']),
    lfuDecayMinutes: values['lfu-decay-time'],
    functions: functions(),
    moduleData: moduleData(),
    compresses: values.rdbcompression,
    sums: values.rdbchecksum,
    syncs: isAofBase
      ? values['aof-rewrite-incremental-fsync']
      : values['rdb-save-incremental-fsync'],
    delayUs: values['rdb-key-save-delay'],
    notes: [
      ['redis-ver', REDIS_VERSION],
      ['redis-bits', '64'],
      ['ctime', String(Math.floor(clock.now() / 1000))],
      ['used-mem', String(usedBytes())],
      ...(isAofBase ? [] : positionNotes(parts.position())),
      ['aof-base', isAofBase ? '1' : '0'],
    ],
  };
}

export function rdbFormat(parts: RdbSettingsParts, isAofBase: boolean): RdbFormat {
  return new RdbFormat(rdbSettings(parts, isAofBase));
}

/**
 * For replicas, which read it while it is made. To be called at the cut.
 * @param version which they read @param part undefined: all data, with the functions
 */
export function streamedRdb(
  parts: RdbSettingsParts,
  version: number,
  part: 'functions' | 'nothing' | undefined,
): StreamedRdb {
  const settings = settingsOf(parts, version, false);
  if (part === undefined) return new StreamedRdb(parts.keyspace, settings);
  const functions = part === 'functions' ? settings.functions : [];
  return new StreamedRdb({ databases: [] }, { ...settings, functions, moduleData: [] });
}

function positionNotes(position: StreamPosition | undefined): [string, string][] {
  if (position === undefined) return [];
  return [
    ['repl-stream-db', String(position.db)],
    ['repl-id', position.id],
    ['repl-offset', String(position.offset)],
  ];
}

function usageField(policy: string): number {
  if (isIdlePolicy(policy)) return UsageField.Idle;
  return isLfuPolicy(policy) ? UsageField.Freq : UsageField.None;
}
