/**
 * In Redis, a full sync leaves a dump.rdb even on a server without persistence. Such a server would restart
 * with the data of that sync, instead of empty. No failover would replace it, because that looks like a restore.
 */
import { join } from 'node:path';
import type { Disk } from '../formats/disk.js';
import type { Config } from '../server/api/config.js';
import { followsAnyway } from './history-check.js';

export function isPersistent({ values }: Config): boolean {
  return values.appendonly || values.save.length > 0;
}

/** Whether a full sync that begins now must not leave a dump.rdb. An existing one is replaced as usual. */
export function staysWithoutFile(config: Config, disk: Disk): boolean {
  const { dbfilename, dir } = config.values;
  return followsAnyway(config) && !isPersistent(config) && !disk.isFile(join(dir, dbfilename));
}
