import { expect, onTestFinished, test } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { WaitingRig, waitingCommands } from '../../support/waiting-rig.js';

/** Adds TWICE key, which replies with the key's name, waits until the key exists, and replies with the name again. */
function start() {
  function* write(call, reply) {
    reply.array(2);
    reply.bulkText(call.args.text(1));
    while (call.readString(1) === 0) yield;
    reply.bulkText(call.args.text(1));
  }
  const run = (call) => {
    const { longReads } = call.server;
    longReads.run(longReads.reply((reply) => write(call, reply)));
  };
  const spec = { ...waitingCommands[0], name: 'twice', arity: 2, flags: [], run };
  const rig = new WaitingRig({}, { commands: [...coreCommands, spec] });
  onTestFinished(() => rig.close());
  return { rig, one: rig.connect(), two: rig.connect(), other: rig.connect() };
}

test('Replies that are written across yields do not mix with each other or with other replies', async () => {
  const { rig, one, two, other } = start();
  expect(await rig.ask(other, 'SET c 1', 'TWICE c')).toBe('+OK *2 $1 c $1 c');
  expect(await rig.ask(one, 'TWICE a')).toBe('');
  expect(await rig.ask(two, 'TWICE b')).toBe('');
  expect(await rig.ask(other, 'TWICE c', 'MSET a 1 b 1')).toBe('*2 $1 c $1 c +OK');
  expect(await rig.ask(one, 'PING')).toBe('*2 $1 a $1 a +PONG');
  expect(await rig.ask(two, 'PING')).toBe('*2 $1 b $1 b +PONG');
});

test('A long read that fails sends only its error, and nothing of its reply reaches a later one', async () => {
  const { rig, one, other } = start();
  await rig.ask(one, 'TWICE a');
  await rig.ask(other, 'LPUSH a 1', 'SET c 1');
  expect(await rig.ask(one, 'TWICE c')).toMatch(/^-WRONGTYPE [^*$]* \*2 \$1 c \$1 c$/);
});
