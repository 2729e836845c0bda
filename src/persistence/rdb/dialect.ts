/**
 * Tells from the AUX fields of a snapshot which server writes the commands that follow it, in an
 * AOF or a replication stream. Some JSON commands mean different things on different servers.
 */
import type { Disk } from '../../formats/disk.js';
import { readAuxFields } from '../../formats/rdb/aux-fields.js';
import { isAtLeast } from '../../platform/version.js';
import { JSON_DIALECTS, type JsonDialect } from '../../server/config/directives/encoding.js';

/** A replica forwards its master's stream unchanged, so its snapshots pass the dialect on. */
const FIELD = 'respd-json-dialect';
/**
 * Its value is 1. respd 0.9.0 and older lack it. They pass a dialect on even as masters, although not
 * all of their own writes mean the same in it.
 */
const PROVEN_FIELD = 'respd-json-dialect-proven';
/** The `redis-ver` in respd's files, whatever `redis-version` is. */
export const OWN_VERSION = '7.2.6';

export function dialectAuxFields(dialect: JsonDialect, isProven: boolean): [string, string][] {
  if (dialect === 'respd') return [];
  const fields: [string, string][] = [[FIELD, dialect]];
  return isProven ? [...fields, [PROVEN_FIELD, '1']] : fields;
}

export class DialectReader {
  /** When the snapshot was taken; NaN if it does not say. */
  createdMs = Number.NaN;
  /** The server that wrote the snapshot. */
  writer: JsonDialect = 'respd';
  private passedOn: JsonDialect | undefined = undefined;
  private isPassedOnProven = false;
  private isAofBase = false;

  /** Reads the AUX fields at the start of an RDB file. A missing or damaged file has none. */
  static ofFile(disk: Disk, path: string): DialectReader {
    const reader = new DialectReader();
    for (const [name, value] of readAuxFields(disk, path)) reader.take(name, value);
    return reader;
  }

  take(name: string, value: string): void {
    if (name === FIELD) this.passedOn = JSON_DIALECTS.find((dialect) => dialect === value);
    else if (name === PROVEN_FIELD) this.isPassedOnProven = value === '1';
    else if (name === 'aof-base' || name === 'aof-preamble') this.isAofBase = value !== '0';
    else if (name === 'ctime') this.createdMs = Number(value) * 1000;
    else if (name === 'valkey-ver') this.writer = 'valkey';
    else if (name === 'redis-ver' && value !== OWN_VERSION && this.writer !== 'valkey')
      this.writer = isAtLeast(value, '8.0') ? 'redis-8' : 'redisjson-2';
  }

  /** Whether the dialect holds for all commands of a master that continues the snapshot. */
  get isProven(): boolean {
    return this.passedOn === undefined ? !this.isAofBase : this.isPassedOnProven;
  }

  dialect(isInAof: boolean): JsonDialect {
    // respd begins an AOF with a copy of the RDB file that it finds, whoever wrote that.
    return this.passedOn ?? (isInAof && !this.isAofBase ? 'respd' : this.writer);
  }
}
