/**
 * Tells from the AUX fields of a snapshot which server writes the commands that follow it, in an
 * AOF or a replication stream. Some JSON commands mean different things on different servers.
 */
import { isAtLeast } from '../../../platform/version.js';
import { JSON_DIALECTS, type JsonDialect } from '../../config/directives/encoding.js';

/** A replica forwards its master's stream unchanged, so its snapshots pass the dialect on. */
const FIELD = 'respd-json-dialect';
/** The `redis-ver` in respd's files, whatever `redis-version` is. */
const OWN_VERSION = '7.2.6';

export function dialectAuxFields(dialect: JsonDialect): [string, string][] {
  return dialect === 'respd' ? [] : [[FIELD, dialect]];
}

export class DialectReader {
  private writer: JsonDialect = 'respd';
  private passedOn: JsonDialect | undefined = undefined;
  private isAofBase = false;

  take(name: string, value: string): void {
    if (name === FIELD) this.passedOn = JSON_DIALECTS.find((dialect) => dialect === value);
    else if (name === 'aof-base' || name === 'aof-preamble') this.isAofBase = value !== '0';
    else if (name === 'valkey-ver') this.writer = 'valkey';
    else if (name === 'redis-ver' && value !== OWN_VERSION && this.writer !== 'valkey')
      this.writer = isAtLeast(value, '8.0') ? 'redis-8' : 'redisjson-2';
  }

  dialect(isInAof: boolean): JsonDialect {
    // respd begins an AOF with a copy of the RDB file that it finds, whoever wrote that.
    return this.passedOn ?? (isInAof && !this.isAofBase ? 'respd' : this.writer);
  }
}
