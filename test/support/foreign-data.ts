/** Builds the RDB data of other servers from a type and a value, and starts a server on it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CreateServerOptions } from '../../src/index.js';
import type { Opened } from './opened.js';

/** A file without a checksum whose only key is `k`. @param value latin1, with its type first */
export function fileOf(header: string, value: string): Buffer {
  return Buffer.from(`${header}${value[0]}\x01k${value.slice(1)}\xff${'\0'.repeat(8)}`, 'latin1');
}

/** A DUMP payload without a checksum. */
export function payloadOf(version: number, value: string): Buffer {
  return Buffer.concat([Buffer.from(value, 'latin1'), Buffer.of(version), Buffer.alloc(9)]);
}

/** @param file the RDB file, or with `appendonly` the AOF @returns a client */
export async function startOn(opened: Opened, file: Buffer, options: CreateServerOptions = {}) {
  const dir = opened.folder();
  const path = join(dir, options.appendonly ? 'appendonly.aof' : 'dump.rdb');
  writeFileSync(path, file);
  const warnings: string[] = [];
  const log = { warning: (line: string) => void warnings.push(line) };
  const server = await opened.server({ dir, log, ...options });
  return Object.assign(await opened.client(server), { dir, server, warnings });
}
