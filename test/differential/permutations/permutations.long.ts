/**
 * respd accepts every write that Redis 8.8 or Valkey 9.1 accepts, with the same effect. These
 * servers propagate most commands as the client sent them, so a stricter replica would lose writes.
 *
 * The commands and their options come from the servers' own COMMAND output. Each request runs on a
 * missing and on an existing key, on both servers and on respd. Each server also has a respd
 * replica, which receives the rewritten forms.
 */
import { describe, expect, it } from 'vitest';
import { MAX_FIELD_EXPIRY_MS } from '../../../src/keyspace/hash/hash-fields.js';
import { Opened } from '../../support/opened.js';
import {
  lacksSuccessors,
  RELEASES,
  SUCCESSORS,
  startSuccessor,
} from '../../support/redis-8-valkey.js';
import { type Arg, plain, type RespClient, showReply, text } from '../../support/resp-client.js';
import { hitsKnownBug } from '../known-bugs.js';
import { type DocArg, fillKeys, fillOf, PAYLOAD, permutedRequests } from './requests.js';

const SEED = Number(process.env.DIFF_SEED ?? 1);
const SAMPLED = Number(process.env.PERMUTATION_COUNT ?? 100);
/** Keeps the strings small that SETRANGE and SETBIT create. */
const LIMIT = '1mb';
/** MIGRATE connects to its arguments, and the others have no key. */
const NOT_PERMUTED = /^(migrate|function\||cluster\||trimslots|flush|swapdb)/;
/** Relative TTLs start at different times on each server. */
const TTL_TOLERANCE_MS = 600_000;

/** Returns the contents of the keys, and separately their expiry times. */
const READ_BACK = `
local contents, times = {}, {}
local readers = {
  string = {'GET'}, list = {'LRANGE', 0, -1}, set = {'SMEMBERS'}, zset = {'ZRANGE', 0, -1},
  hash = {'HMGET', 1, 2}, stream = {'XLEN'}, array = {'ARCOUNT'}, vectorset = {'VCARD'},
}
for _, key in ipairs(KEYS) do
  local kind = redis.call('TYPE', key).ok
  local reader = readers[kind]
  table.insert(contents, reader and redis.call(reader[1], key, unpack(reader, 2)) or kind)
  table.insert(times, redis.call('PEXPIRETIME', key))
  if kind == 'hash' then
    for _, at in ipairs(redis.call('HPEXPIRETIME', key, 'FIELDS', 2, 1, 2)) do
      table.insert(times, math.min(at, ${MAX_FIELD_EXPIRY_MS}))
    end
  elseif kind == 'stream' then
    for _, group in ipairs(redis.call('XINFO', 'GROUPS', key)) do table.insert(contents, {unpack(group, 1, 8)}) end
  end
end
for i, at in ipairs(times) do times[i] = string.format('%.0f', at) end
return {contents, times}`;

interface Doc {
  readonly group: string;
  readonly arguments?: DocArg[];
}

interface Outcome {
  readonly error: string | undefined;
  readonly contents: string;
  readonly times: readonly number[];
}

describe.skipIf(lacksSuccessors())('the write commands of Redis 8.8 and Valkey 9.1', () => {
  const opened = new Opened();

  it.each(SUCCESSORS)('are all known to respd (%s)', async (variable) => {
    const theirs = await writeCommands(await opened.client(await startSuccessor(opened, variable)));
    const ours = await writeCommands(await opened.client(await opened.server()));
    expect(theirs.length).toBeGreaterThan(100);
    expect(theirs.filter((name) => !ours.includes(name))).toEqual([]);
  });

  it('have the same effect with permuted, repeated and extreme arguments', async () => {
    const options = { 'proto-max-bulk-len': LIMIT, debugArena: false };
    const ours = await opened.client(await opened.server(options));
    const peers: RespClient[] = [];
    const replicas: RespClient[] = [];
    const problems: string[] = [];
    const warning = (line: string) => void (line.includes('CRITICAL') && problems.push(line));
    const log = { debug() {}, verbose() {}, notice() {}, warning };
    for (const variable of SUCCESSORS) {
      const args = ['--proto-max-bulk-len', LIMIT, '--repl-diskless-sync-delay', '0'];
      const peer = await startSuccessor(opened, variable, args);
      const replica = await opened.client(await opened.server({ ...options, log }));
      await replica.send('REPLICAOF', '127.0.0.1', peer.port);
      await expect.poll(() => text(replica, 'INFO replication')).toContain('link_status:up');
      peers.push(await opened.client(peer));
      replicas.push(replica);
    }
    await ours.send('SET', 'k', '1');
    const payload = plain(await ours.send('DUMP', 'k'), 'latin1');
    let accepted = 0;

    for (const [name, { fill, requests }] of await casesOf(peers)) {
      for (const filled of [[], fill]) {
        const [mine, ...theirs] = await Promise.all(
          [ours, ...peers].map((client) => outcomesOf(client, filled, requests, payload)),
        );
        for (const [i, request] of requests.entries()) {
          const valid = theirs
            .map((all) => all[i]!)
            .filter(
              ({ error }, n) =>
                error === undefined && !hitsKnownBug(RELEASES[SUCCESSORS[n]!], request),
            );
          if (valid.length === 0) continue;
          accepted++;
          if (valid.some((outcome) => isSame(outcome, mine![i]!))) continue;
          const shown = JSON.stringify([mine![i], ...theirs.map((all) => all[i])]);
          problems.push(
            `${name}, ${filled.length > 0 ? 'filled' : 'empty'}: ${request.join(' ')} ${shown}`,
          );
        }
      }
    }
    for (const peer of peers) await peer.send('WAIT', 1, problems.length > 0 ? 1 : 30_000);
    expect(problems.slice(0, 20)).toEqual([]);
    expect(accepted).toBeGreaterThan(10_000);
    for (const replica of replicas) {
      expect(await text(replica, 'INFO replication')).toContain('replica_divergences:0');
    }
  });
});

async function writeCommands(client: RespClient): Promise<string[]> {
  const commands = plain(await client.send('COMMAND'));
  return [...commands, ...commands.flatMap((command: unknown[]) => command[9])]
    .filter(([, , flags]) => flags.includes('write'))
    .map(([name]) => name.toLowerCase());
}

/** The requests for each command, from the documentation of both servers. */
async function casesOf(peers: readonly RespClient[]) {
  const cases = new Map<string, { fill: readonly string[]; requests: string[][] }>();
  for (const peer of peers) {
    await peer.send('HELLO', 3);
    for (const name of await writeCommands(peer)) {
      if (NOT_PERMUTED.test(name)) continue;
      const [doc] = Object.values<Doc>(plain(await peer.send('COMMAND', 'DOCS', name)));
      const all = [
        ...(cases.get(name)?.requests ?? []),
        ...permutedRequests(name, doc!.arguments ?? [], SEED, SAMPLED),
      ];
      const requests = [...new Map(all.map((one) => [one.join('\n'), one])).values()];
      cases.set(name, {
        fill: fillOf(name, doc!.group),
        requests,
      });
    }
    await peer.send('HELLO', 2);
  }
  return cases;
}

/** Runs each request on fresh keys, in a transaction so that it cannot block. */
async function outcomesOf(
  client: RespClient,
  fill: readonly string[],
  requests: readonly string[][],
  payload: string,
): Promise<Outcome[]> {
  const sha = plain(await client.send('SCRIPT', 'LOAD', READ_BACK));
  const commandsOf = (request: string[]): Arg[][] => [
    ['DEL', 'k1', 'k2', 'k3', '1', '2'],
    ...fillKeys(fill, request),
    ['MULTI'],
    request.map((word) => (word === PAYLOAD ? Buffer.from(payload, 'latin1') : word)),
    ['EXEC'],
    ['EVALSHA', sha, 2, 'k1', 'k2'],
  ];
  const batches = requests.map(commandsOf);
  const replies = await client.pipeline(batches.flat());
  let end = 0;
  return batches.map(({ length }) => {
    end += length;
    const [exec, readBack] = replies.slice(end - 2, end).map(({ reply }) => reply);
    const reply = exec!.kind === 'array' ? exec!.items[0]! : exec!;
    if (readBack!.kind !== 'array') throw new Error(showReply(readBack!));
    return {
      error: reply.kind === 'error' ? reply.text : undefined,
      contents: showReply(readBack!.items[0]!),
      times: plain(readBack!.items[1]!).map(Number),
    };
  });
}

function isSame(theirs: Outcome, ours: Outcome): boolean {
  return (
    ours.error === undefined &&
    ours.contents === theirs.contents &&
    theirs.times.every((at, i) => Math.abs(at - ours.times[i]!) < TTL_TOLERANCE_MS)
  );
}
