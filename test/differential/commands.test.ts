/**
 * Compares the command table with redis-server's: COMMAND INFO for each command and subcommand, and
 * the arguments and versions in COMMAND DOCS. Descriptions are respd's own and are not compared.
 * Anything newer than the other server is skipped, going by the specs' `since`. OLD_FACTS lists the
 * differences in Redis 7.0.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { coreCommands } from '../../src/commands/index.js';
import { createServer, type RespdServer } from '../../src/index.js';
import {
  describeWithRedis,
  type RealRedis,
  redisVersion,
  startRealRedis,
} from '../support/real-redis.js';
import { type Reply, RespClient } from '../support/resp-client.js';
import { THREADS } from '../support/threads.js';
import { formsOf, isSince } from './forms.js';
import { existsIn } from './versions.js';

/** A reply as plain values: maps as objects, and sets in order. */
type Plain = string | Plain[] | { [name: string]: Plain };
type Facts = Record<string, Plain>;

const FIELDS = ['name', 'arity', 'flags', 'first', 'last', 'step', 'categories', 'tips', 'keys'];
/** Free-text fields, which are not compared. */
const OWN_WORDS = new Set(['summary', 'complexity', 'notes']);

const OLD_FACTS = [
  ...['acl|deluser tips', 'acl|save tips', 'acl|setuser tips', 'blmove flags', 'blpop flags'],
  ...['brpop flags', 'brpoplpush flags', 'bzpopmax flags', 'bzpopmin flags', 'client|setname tips'],
  ...['cluster|shards flags', 'cluster|slots flags', 'command|getkeys arity'],
  ...['command|getkeysandflags arity', 'config|resetstat tips', 'config|rewrite tips'],
  ...['latency|reset tips', 'msetnx tips', 'randomkey tips', 'scan tips', 'wait flags'],
  ...['zrank arity', 'zrevrank arity'],
];

/** As in Redis 8.8 and Valkey 9.1: in `@blocking`, allowed in scripts, or allowed while loading. */
const LATER_FACTS = [
  ...['wait categories', 'waitaof categories', 'waitaof flags'],
  ...['info', 'myid', 'myshardid', 'nodes'].map((name) => `cluster|${name} flags`),
];
/** These have Valkey's syntax. */
const LATER_DOCS = /^(bgsave|bitcount|zscan|zincrby|z(inter|union)(store)?) (arguments|history)$/;
/** As in Valkey 9, for CLUSTER REPLICATE NO ONE and the conditions of EXEC. */
const VALKEY_FACTS = ['cluster|replicate arity', 'cluster|replicate arguments', 'exec arguments'];

describeWithRedis('The command table', () => {
  const version = redisVersion() ?? '';
  const isOld = !isSince(version, '7.2');
  /** The commands that exist in the other server's version. */
  const shared = formsOf(coreCommands)
    .filter(({ spec }) => existsIn(version, spec))
    .map(({ name }) => name)
    .sort();
  let respd: RespdServer;
  let redis: RealRedis;
  let clients: RespClient[];

  beforeAll(async () => {
    respd = await createServer({ ...THREADS, port: 0 });
    redis = await startRealRedis();
    clients = [await RespClient.connect(respd.port), await redis.connect()];
    for (const client of clients) await client.send('HELLO', '3');
  });

  afterAll(async () => {
    for (const client of clients ?? []) client.close();
    await respd?.close();
    await redis?.stop();
  });

  const both = async (...command: string[]): Promise<[Plain, Plain]> => {
    const [ours, theirs] = await Promise.all(clients.map((client) => client.send(...command)));
    return [plain(ours!), plain(theirs!)];
  };

  it('has the commands and subcommands of Redis, with their arity, flags, keys and categories', async () => {
    const [ours, theirs] = (await both('COMMAND')).map((reply) => infoFacts(reply as Plain[]));
    expect(Object.keys(theirs!).sort()).toEqual(shared);
    const found = differences(ours!, theirs!).filter((fact) => !LATER_FACTS.includes(fact));
    expect(found).toEqual(isOld ? OLD_FACTS : []);
  });

  it('documents the arguments that Redis documents', async () => {
    const [ours, theirs] = (await both('COMMAND', 'DOCS')).map((reply) =>
      docFacts(reply as Facts, version),
    );
    expect(Object.keys(theirs!).sort()).toEqual(shared);
    if (!isOld)
      expect(differences(ours!, theirs!).filter((fact) => !LATER_DOCS.test(fact))).toEqual([]);
    for (const name of shared) {
      const known = tokensOf(ours![name]!);
      expect(tokensOf(theirs![name]!).filter((token) => !known.includes(token))).toEqual([]);
    }
  });

  function plain(reply: Reply): Plain {
    switch (reply.kind) {
      case 'map': {
        const entries = reply.entries.map(([name, value]) => [String(plain(name)), plain(value)]);
        return Object.fromEntries(entries.filter(([name]) => !OWN_WORDS.has(name as string)));
      }
      case 'set':
        return reply.items.map(plain).sort();
      case 'array':
        return reply.items.map(plain).filter(isOldEnough);
      case 'bulk':
        return reply.bytes.toString();
      case 'integer':
        return String(reply.value);
      case 'status':
        return reply.text;
      default:
        throw new Error(`COMMAND answers with no ${reply.kind}`);
    }
  }

  /** Whether an argument is there in the other server's version. */
  function isOldEnough(item: Plain): boolean {
    const since = typeof item === 'object' && !Array.isArray(item) ? item.since : undefined;
    return since === undefined || isSince(version, since as string);
  }

  /** Each fact that differs, as `get arity`. */
  function differences(ours: Record<string, Facts>, theirs: Record<string, Facts>): string[] {
    return shared.flatMap((name) => {
      const facts = new Set([...Object.keys(ours[name] ?? {}), ...Object.keys(theirs[name]!)]);
      return [...facts]
        .filter((fact) => !VALKEY_FACTS.includes(`${name} ${fact}`))
        .filter(
          (fact) => JSON.stringify(ours[name]?.[fact]) !== JSON.stringify(theirs[name]![fact]),
        )
        .map((fact) => `${name} ${fact}`);
    });
  }
});

/** COMMAND INFO by name, subcommands among them. */
function infoFacts(infos: readonly Plain[]): Record<string, Facts> {
  const found: Record<string, Facts> = {};
  for (const info of infos as Plain[][]) {
    const name = info[0] as string;
    found[name] = Object.fromEntries(FIELDS.map((field, i) => [field, info[i]!]));
    Object.assign(found, infoFacts(info[FIELDS.length] as Plain[]));
  }
  return found;
}

/** COMMAND DOCS by name, subcommands among them. */
function docFacts(docs: Facts, version: string): Record<string, Facts> {
  const found: Record<string, Facts> = {};
  for (const [name, doc] of Object.entries(docs)) {
    const { subcommands = {}, history = [], ...rest } = doc as Facts;
    const versions = (history as Plain[][])
      .map(([since]) => since as string)
      .filter((since) => isSince(version, since));
    found[name] = { ...rest, versions };
    Object.assign(found, docFacts(subcommands as Facts, version));
  }
  return found;
}

/** The keyword tokens among a command's arguments. */
function tokensOf(described: Facts): string[] {
  const args = (described.arguments ?? []) as Facts[];
  return args.flatMap((arg) => [...(arg.token ? [arg.token as string] : []), ...tokensOf(arg)]);
}
