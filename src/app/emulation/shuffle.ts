/**
 * `shuffle`: scrambles a reply wherever the emulated server would read it from a hash table.
 *
 * Elements are sorted by the keyspace's hash of their names, whose key is the seed. So the order is
 * stable, and all commands agree on it. A cursor keeps its meaning, because only its page is sorted.
 */
import { encodingName, Kind } from '../../keyspace/kinds.js';
import type { Call } from '../../server/api/call.js';
import type { CommandTable } from '../../server/command-table/command-table.js';
import { isAmong } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { type Reply, type Rewriter, rewriteReplies } from './rewriting.js';

interface Rule {
  /** Full names, separated by spaces. */
  readonly commands: string;
  /** Asked before the command runs. By default, the reply always comes from a hash table. */
  isHashed?(call: Call, server: EmulatedServer): boolean;
  /** The items of the reply that belong to one element, if they are several. */
  width?(call: Call): number;
}

const SET_LISTPACKS = 'redis 7.2';
/** From here on, a union that is not stored skips the listpack. */
const HASHED_UNIONS = 'redis 8.0, valkey 8.0';

const isKeyHashed = (call: Call, server: EmulatedServer) => isHashed(kindAt(call, 1), server);
/** With a negative count, each element is drawn on its own. */
const isSampleHashed = (call: Call, server: EmulatedServer) =>
  call.args.count > 2 && !call.args.text(2).startsWith('-') && isKeyHashed(call, server);
const pairs = () => 2;

const RULES: readonly Rule[] = [
  { commands: 'keys pubsub|channels pubsub|shardchannels' },
  { commands: 'scan', width: (call) => (hasScanFlag(call, 2) ? 2 : 1) },
  { commands: 'smembers sscan hkeys', isHashed: isKeyHashed },
  { commands: 'hgetall', isHashed: isKeyHashed, width: pairs },
  {
    commands: 'hscan zscan',
    isHashed: isKeyHashed,
    width: (call) => (hasScanFlag(call, 3) ? 1 : 2),
  },
  {
    commands: 'srandmember hrandfield',
    isHashed: isSampleHashed,
    width: ({ args, reply }) => (args.count > 3 && !reply.resp3 ? 2 : 1),
  },
  { commands: 'spop', isHashed: (call, server) => isUnionHashed([kindAt(call, 1)], server) },
  { commands: 'sunion sdiff', isHashed: (call, server) => isUnionHashed(kindsOf(call), server) },
  {
    // It walks the smallest set, and which one that is changes with the data.
    commands: 'sinter',
    isHashed: (call, server) => kindsOf(call).some((kind) => isHashed(kind, server)),
  },
  {
    commands: 'config|get',
    isHashed: (_call, server) => isAmong(server, 'redis 7.0, not valkey'),
    width: pairs,
  },
];

/** @param onShuffled called for each reply whose order depends on the seed */
export function shuffleReplies(
  table: CommandTable,
  server: EmulatedServer,
  onShuffled: () => void,
): void {
  const byName = new Map(table.everything.map((command) => [command.fullName, command]));
  const rewrite = (name: string, isHashed: Rule['isHashed'], rewriter: Rewriter): void => {
    const applies = (call: Call) => isHashed?.(call, server) ?? true;
    if (byName.has(name)) rewriteReplies(byName.get(name)!, rewriter, applies);
  };
  for (const { commands, isHashed, width } of RULES)
    for (const name of commands.split(' '))
      rewrite(name, isHashed, (call, run) => {
        const reply = run()!;
        const cursor = name.endsWith('scan') ? reply.items?.[0] : undefined;
        const { items = [], type } = cursor === undefined ? reply : reply.items![1]!;
        const step = width?.(call) ?? 1;
        if (items.length <= step) return reply;
        onShuffled();
        const list = { type, items: sorted(call, items, step) };
        return cursor === undefined ? list : { ...reply, items: [cursor, list] };
      });
  rewrite('hvals', isKeyHashed, (_call, run) => {
    const all = run(byName.get('hgetall')!.run)!;
    return all.items ? { type: '*', items: all.items.filter((_, i) => i % 2 === 1) } : all;
  });
}

function sorted({ keyspace }: Call, items: readonly Reply[], width: number): Reply[] {
  const elements = Array.from({ length: items.length / width }, (_, i) => {
    const first = items[i * width]!;
    const name = Buffer.from((first.items?.[0] ?? first).text!, 'latin1');
    return { at: i * width, hash: keyspace.hasher.hash(name, 0, name.length) };
  });
  return elements.sort((a, b) => a.hash - b.hash).flatMap(({ at }) => items.slice(at, at + width));
}

function isHashed(kind: number, server: EmulatedServer): boolean {
  if (kind === Kind.SetListpack) return !isAmong(server, SET_LISTPACKS);
  return ['hashtable', 'skiplist'].includes(encodingName(kind));
}

function isUnionHashed(kinds: readonly number[], server: EmulatedServer): boolean {
  if (kinds.includes(Kind.SetListpack) && isAmong(server, HASHED_UNIONS)) return true;
  return kinds.some((kind) => isHashed(kind, server));
}

function kindAt({ args, db }: Call, i: number): number {
  const e = db.find(args.buf, args.off(i), args.len(i), 0);
  return e === 0 ? Kind.None : db.kind(e);
}

function kindsOf(call: Call): number[] {
  return Array.from({ length: call.args.count - 1 }, (_, i) => kindAt(call, i + 1));
}

/** Whether a valid scan has NOVALUES, NOSCORES or WITHTYPE. Its other options have a value. */
function hasScanFlag({ args }: Call, first: number): boolean {
  for (let i = first; i < args.count; i += 2)
    if (!args.is(i, 'MATCH') && !args.is(i, 'COUNT') && !args.is(i, 'TYPE')) return true;
  return false;
}
