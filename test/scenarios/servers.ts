/**
 * The operators' scenarios: what people do to files, processes and connections. Each runs on respd and on
 * Redis 8.8 with the same expectations, so that nothing that respd adds leaves it with less data, or
 * serves fewer clients.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { infoField } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { lacksSuccessors } from '../support/redis-8-valkey.js';
import type { Arg } from '../support/resp-client.js';
import { type Kind, TcpProcess } from '../support/tcp-process.js';

/** With its second connection for the snapshot, Redis 8 has other states than those that the scenarios name. */
const COMMON = [
  'repl-rdb-channel no',
  'save ""',
  'repl-diskless-sync-delay 0',
  'enable-debug-command yes',
];

export class Servers {
  readonly opened = new Opened();

  constructor(readonly kind: Kind) {}

  start(...lines: string[]): Promise<TcpProcess> {
    return TcpProcess.start(this.opened, this.kind, [...COMMON, ...lines]);
  }

  async replicaOf(master: TcpProcess, ...lines: string[]): Promise<TcpProcess> {
    const replica = await this.start(`replicaof 127.0.0.1 ${master.port}`, ...lines);
    await inSync(master, replica);
    return replica;
  }
}

export function onBoth(scenarios: (servers: Servers) => void): void {
  describe('respd', () => scenarios(new Servers('respd')));
  describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('Redis 8.8', () =>
    scenarios(new Servers('REDIS_8_SERVER')),
  );
}

export async function info(server: TcpProcess, field: string): Promise<string | undefined> {
  return infoField(await server.text('INFO'), field);
}

export async function inSync(master: TcpProcess, replica: TcpProcess): Promise<void> {
  await replica.until('INFO replication', 'master_link_status:up');
  const offsets = async () =>
    new Set([await info(master, 'master_repl_offset'), await info(replica, 'slave_repl_offset')]);
  await expect.poll(async () => (await offsets()).size).toBe(1);
}

/** Sends `count` requests as one pipeline. */
export async function repeat(
  { client }: TcpProcess,
  count: number,
  request: (i: number) => Arg[],
): Promise<void> {
  const replies = await client.pipeline(Array.from({ length: count }, (_, i) => request(i)));
  expect(replies.filter(({ reply }) => reply.kind === 'error').slice(0, 1)).toEqual([]);
}

export async function stop({ process }: TcpProcess): Promise<void> {
  expect(await process.kill('SIGTERM')).toEqual({ code: 0, signal: null });
}

export function signal(server: TcpProcess, name: NodeJS.Signals): void {
  process.kill(server.process.pid, name);
}

/** The path of the AOF's last incr file. */
export function incrFile({ dir }: TcpProcess): string {
  const folder = join(dir, 'appendonlydir');
  return join(folder, readdirSync(folder).findLast((name) => name.endsWith('.incr.aof'))!);
}
