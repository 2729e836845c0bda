/** A server that packs its values after each command, beside a twin that never does. */
import { expect } from 'vitest';
import type { Opened } from './opened.js';
import { recount } from './recount.js';

export async function packedTwins(opened: Opened) {
  const start = opened.starter(() => ({ 'enable-debug-command': 'yes', dir: opened.folder() }));
  const [packed, twin] = [await start(), await start()];
  twin.server.core.keyspace.openValues.add = () => {};
  const { keyspace } = packed.server.core;
  const [db] = keyspace.databases;

  /** Each line must succeed, with the same reply from both. @returns the number of values on the heap */
  async function run(...lines: string[]): Promise<number> {
    for (const line of lines) {
      const [reply, wanted] = await Promise.all([packed.ask(line), twin.ask(line)]);
      expect(reply, line.slice(0, 80)).not.toMatch(/^-/);
      expect(reply, line.slice(0, 80)).toBe(wanted);
    }
    expect(recount(keyspace).faults).toEqual([]);
    return db.content.objects.size;
  }

  /** Compares the key `k` before and after a reload, and checks that deleting it frees everything. */
  async function finish(): Promise<void> {
    await run('DUMP k', 'DEBUG RELOAD', 'DUMP k', 'DEL k');
    expect([db.arena.leaks(), db.content.objectBytes]).toEqual([[], 0]);
  }

  return { db, finish, packed, run };
}

/** `count` different numbers, in no order. */
export function numbers(count: number): string {
  return Array.from({ length: count }, (_, i) => (i * 7919) % 100_003).join(' ');
}
