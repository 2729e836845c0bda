/**
 * The matrix workload, limited to what Redis 8.8 or Valkey 9.1 can run, and a comparison of contents
 * that works across servers.
 *
 * The cases that a server supports are found by trying each one on it. Its write commands that no
 * case covered are reported, so a new command cannot go untested.
 */
import { expect } from 'vitest';
import { differences, type Facts, readBack, textOf } from '../../matrix/read-back.js';
import { CASES, runStep, type Samples, Workload } from '../../matrix/workload.js';
import { type RespClient, showReply } from '../../support/resp-client.js';
import type { TcpProcess } from '../../support/tcp-process.js';

/** Fixtures of the modules that conda-forge's builds lack are replaced by a plain key. */
const MODULE_FIXTURE = /@(json|tdigest|source)\b(?!:)/g;
const VECTOR_CASES = CASES.modules.filter((line) => line.startsWith('V'));
/** Variants of cases whose options only one of the servers has. */
const MORE_CASES = [
  'SET @number v%n IFEQ 10 EX 9000000',
  'HSETEX @hash FNX PX 9000000000 FIELDS 1 a%n v',
  'HSETEX @hash KEEPTTL FIELDS 1 f1 v%n',
  'HGETEX @hash PERSIST FIELDS 1 f1',
  'HINCRBYFLOAT @hash f1 0.5; HPEXPIRETIME @hash FIELDS 1 f1',
  'COPY @hash @new',
  'VADD @vectors VALUES 4 0.%n 1 0 0.5 c%n CAS',
];

/** The cases that succeed on a server. It must be empty, and is emptied afterwards. */
export async function supportedCases(
  client: RespClient,
  samples: Samples,
  hasDatabases: boolean,
): Promise<string[]> {
  const all = [...CASES.core, ...VECTOR_CASES, ...MORE_CASES]
    .concat(hasDatabases ? CASES.databases : [])
    .map((line) => line.replace(MODULE_FIXTURE, '@lex'))
    // Redis 8 and respd limit ENTRIESREAD to the entries ever added, and Valkey does not.
    .map((line) => line.replace(/ENTRIESREAD \d+/, 'ENTRIESREAD 1'));
  const supported: string[] = [];
  for (const line of all) {
    const workload = new Workload({ seed: 0, cases: [line], samples, randomSteps: 0 });
    try {
      await workload.prepare(client);
      for (const step of workload.steps) await runStep(client, step);
      supported.push(line);
    } catch {
      await client.pipeline([['DISCARD'], ['SELECT', 0]]);
    }
    await client.pipeline([['FLUSHALL'], ['FUNCTION', 'FLUSH']]);
  }
  return supported;
}

/** The server's write commands that have never succeeded on it. */
export async function unusedWriteCommands(server: TcpProcess): Promise<string[]> {
  const stats = await server.text('INFO commandstats');
  const used = new Set<string>();
  for (const [, name, calls, failed] of stats.matchAll(/_(\S+):calls=(\d+).*failed_calls=(\d+)/g)) {
    if (calls !== failed) used.add(name.toLowerCase());
  }
  const { items } = await server.client.send('COMMAND');
  return [...items, ...items.flatMap((command) => command.items[9].items)]
    .filter((command) => command.items[2].items.map(textOf).includes('write'))
    .map((command) => textOf(command.items[0]).toLowerCase())
    .filter((name) => !used.has(name))
    .sort();
}

/** Replaces the server's contents with the result of a seeded workload. */
export async function runWorkload(
  { client }: TcpProcess,
  cases: readonly string[],
  samples: Samples,
  seed: number,
): Promise<void> {
  const workload = new Workload({ seed, cases, samples, randomSteps: 1000 });
  await client.pipeline([['FLUSHALL'], ['FUNCTION', 'FLUSH']]);
  await workload.prepare(client);
  for (const step of workload.steps) await runStep(client, step);
  // Wait out the workload's TTLs of 5 ms, so that nothing expires while the contents are read.
  await client.send('SET', 'timer', '', 'PX', 10);
  await expect.poll(async () => showReply(await client.send('EXISTS', 'timer'))).toBe(':0');
}

/** Queries that depend on the implementation (digests, a vector set's graph), or need Redis 8.12. */
const NOT_COMPARABLE = /^db\d+ (DEBUG|VINFO|VLINKS|SPEXPIRETIME|BLESS) /;
/** Fields of XINFO STREAM that are derived, are not replicated, or exist only in some servers. */
const LOCAL_STREAM_FIELDS =
  / (radix-tree-\w+|lag|seen-time|active-time|idmp-\w+|[pi]ids-\w+|nacked-count)( :-?\d+| nil| \(nil\))?/g;

/** Everything that the server holds, read through its commands. */
export async function contentsOf({ client }: TcpProcess): Promise<Facts> {
  const facts = await readBack(client, { keysOnly: true, skipped: NOT_COMPARABLE });
  for (const [query, reply] of facts) {
    if (query.includes(' XINFO ')) facts.set(query, reply.replace(LOCAL_STREAM_FIELDS, ''));
    // Equal scores may come in any order.
    if (query.includes(' VSIM ')) facts.set(query, reply.slice(1, -1).split(' ').sort().join(' '));
  }
  const { items } = await client.send('FUNCTION', 'LIST', 'WITHCODE');
  return facts.set('functions', items.map(showReply).sort().join());
}

export async function expectContents(server: TcpProcess, expected: Facts): Promise<void> {
  expect(expected.size).toBeGreaterThan(1000);
  expect(differences(expected, await contentsOf(server)).slice(0, 20)).toEqual([]);
}
