/**
 * The order of the checks before a command runs: if several would reject it, the first one replies.
 */
import { expect, test } from 'vitest';
import { Args } from '../../../src/resp/args.js';
import { ReplyWriter } from '../../../src/resp/reply-writer.js';
import { ClientFlag, ClientGate } from '../../../src/server/api/client.js';
import type { Client } from '../../../src/server/clients/client.js';
import { Transaction } from '../../../src/server/clients/transaction.js';
import { CommandTable } from '../../../src/server/command-table/command-table.js';
import { type GateParts, passGate, ServerGate } from '../../../src/server/execution/gate.js';

/** A write command that is not allowed in MULTI, so that every check has a reason to reject it. */
const [command] = new CommandTable([
  {
    name: 'add',
    summary: 'For tests.',
    since: '7.2.0',
    group: 'string',
    complexity: 'O(1)',
    arity: 2,
    flags: ['write', 'denyoom', 'no_multi'],
    reply: 'any',
    run() {},
  },
]).all;

/** A server and a client that pass every check. */
function makeScene() {
  const client = { flags: 0, gate: 0, resp: 2, transaction: undefined as Transaction | undefined };
  const parts = {
    acl: { refusal: () => 'NOPERM no' },
    memory: { makeRoom() {}, isOutOfMemory: true },
    heap: { refusal: () => 'OOM heap', nestedRefusal: () => undefined, writeRefusal: undefined },
    disk: { refusal: 'MISCONF full' },
    scripts: { isSuspended: true, isAnswering: true, busyError: 'BUSY script', bitsOf: () => 0 },
    pauses: { holds: () => true },
    limitsQueuing: () => false,
    replica: { isReadonly: false, staleRefusal: () => 'MASTERDOWN old', servesFetch: () => false },
  } satisfies GateParts;
  return { bits: 0, client, parts };
}

type Scene = ReturnType<typeof makeScene>;

/** Each reason to stop a command, in order of precedence, with its outcome. */
const hurdles: readonly [string, string, (scene: Scene) => void][] = [
  [
    'a script that may soon be done',
    'postponed',
    (scene) => {
      scene.bits |= ServerGate.Scripting;
      scene.parts.scripts.isAnswering = false;
    },
  ],
  ['no password', 'NOAUTH', ({ client }) => void (client.gate |= ClientGate.NeedsAuth)],
  [
    'a transaction',
    'ERR Command not allowed inside a transaction',
    ({ client }) => void (client.transaction = new Transaction()),
  ],
  ['no permission', 'NOPERM', ({ client }) => void (client.gate |= ClientGate.Restricted)],
  ['no memory', 'OOM', (scene) => void (scene.bits |= ServerGate.MemoryLimited)],
  ['a full disk', 'MISCONF', (scene) => void (scene.bits |= ServerGate.DiskFailing)],
  ['too few replicas', 'NOREPLICAS', (scene) => void (scene.bits |= ServerGate.FewReplicas)],
  ['a read-only replica', 'READONLY', ({ parts }) => void (parts.replica.isReadonly = true)],
  [
    'a subscription',
    "ERR Can't execute",
    ({ client }) => void (client.gate |= ClientGate.Subscribed),
  ],
  ['old data', 'MASTERDOWN', (scene) => void (scene.bits |= ServerGate.Stale)],
  ['data that are loaded', 'LOADING', (scene) => void (scene.bits |= ServerGate.Loading)],
  ['a script that runs long', 'BUSY', (scene) => void (scene.bits |= ServerGate.Scripting)],
  [
    'a replica',
    "ERR Replica can't interact",
    ({ client }) => void (client.flags |= ClientFlag.Replica),
  ],
  ['a pause', 'postponed', (scene) => void (scene.bits |= ServerGate.Paused)],
];

/** Returns the outcome: 'run', 'postponed' or the error. */
function pass({ bits, client, parts }: Scene): string {
  const reply = new ReplyWriter();
  reply.open(false);
  const args = Args.from(['add', 'k']);
  const verdict = passGate(parts, bits, client as Client, command!, args, reply);
  if (verdict !== 'rejected') return verdict;
  return Buffer.concat(reply.take()).toString().slice(1);
}

test('a command that passes every check runs', () => {
  expect(pass(makeScene())).toBe('run');
});

test.each(hurdles.map(([name, told], i) => [name, told, i] as const))(
  'the check for %s takes precedence over all later checks',
  (_name, told, i) => {
    const scene = makeScene();
    // Apply the first condition last, so that it overrides what the others set.
    for (const [, , put] of hurdles.slice(i).reverse()) put(scene);
    expect(pass(scene)).toMatch(new RegExp(`^${told.replace('(', '\\(')}`));
  },
);
