/** Declarations of MULTI, EXEC, DISCARD, WATCH and UNWATCH, implemented in server/transactions. */
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { allKeys } from '../key-specs.js';
import { conditionKeys, hasConditions, parseConditions } from './conditions.js';

const COMMON = {
  group: 'transactions',
  complexity: 'O(1)',
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  reply: 'OK',
} as const satisfies Partial<CommandSpec>;

const multi: CommandSpec = {
  ...COMMON,
  name: 'multi',
  summary: 'Begins a transaction: the commands that follow are queued.',
  since: '1.2.0',
  traits: ['NeverQueued', 'ChangesSession'],
  run({ client, reply, server }: Call) {
    server.transactions.begin(client);
    reply.ok();
  },
};

const exec: CommandSpec = {
  ...COMMON,
  name: 'exec',
  summary: 'Runs all queued commands, unless a watched key has changed or a condition fails.',
  since: '1.2.0',
  complexity: "The sum of the queued commands' complexities.",
  flags: ['noscript', 'loading', 'stale', 'skip_slowlog'],
  traits: ['NeverQueued', 'EndsTransaction', 'RunsTransaction', 'ChangesSession'],
  reply: { oneOf: [{ arrayOf: 'any' }, 'null'] },
  exceedsArity: hasConditions,
  args:
    '[condition: IFEQ key:string value|IFNE key:string value|' +
    'NX key:string|XX key:string]...@valkey-9.2.0',
  // A key spec would add `movablekeys`, and cluster clients would ask for the keys of every EXEC.
  getKeys: conditionKeys,
  run(call: Call) {
    const conditions = call.args.count > 1 ? parseConditions(call) : undefined;
    call.server.transactions.execute(call.client, conditions);
  },
};

const discard: CommandSpec = {
  ...COMMON,
  name: 'discard',
  summary: 'Aborts a transaction and drops its queued commands.',
  since: '2.0.0',
  traits: ['NeverQueued', 'EndsTransaction', 'ChangesSession'],
  complexity: 'O(N) for N queued commands.',
  run({ client, reply, server }: Call) {
    server.transactions.discard(client);
    reply.ok();
  },
};

const watch: CommandSpec = {
  ...COMMON,
  name: 'watch',
  summary: 'Makes the next EXEC fail if any of the given keys changes before it.',
  since: '2.2.0',
  complexity: 'O(1) per key.',
  arity: -2,
  traits: ['NeverQueued', 'ChangesSession', 'GrowsHeap', 'KeepsArguments'],
  keys: [allKeys(['RO'], 1)],
  args: 'key...',
  run({ args, client, db, now, reply, server }: Call) {
    for (let i = 1; i < args.count; i++) {
      const e = db.find(args.buf, args.off(i), args.len(i), 0);
      const isExpired = e !== 0 && db.isVolatile(e) && db.expiry(e) < now;
      server.transactions.watch(client, db, args.view(i), isExpired);
    }
    reply.ok();
  },
};

const unwatch: CommandSpec = {
  ...COMMON,
  name: 'unwatch',
  summary: 'Cancels WATCH for all keys of this connection.',
  since: '2.2.0',
  traits: ['ChangesSession'],
  run({ client, reply, server }: Call) {
    server.transactions.unwatch(client);
    reply.ok();
  },
};

export const transactionCommands: readonly CommandSpec[] = [discard, exec, multi, unwatch, watch];
