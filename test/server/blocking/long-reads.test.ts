import { expect, onTestFinished, test } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { WaitingRig, waitingCommands } from '../../support/waiting-rig.js';

/**
 * Starts a server with the test command `AWAIT key`, a long read that runs until that string
 * exists.
 */
function start() {
  const ended = [];
  function* work(call) {
    try {
      while (call.readString(1) === 0) yield;
      call.reply.bulkText(call.args.text(1));
    } finally {
      ended.push(true);
    }
  }
  const run = (call) => call.server.longReads.run(work(call));
  const spec = { ...waitingCommands[0], name: 'await', arity: 2, flags: [], run };
  const rig = new WaitingRig({ 'busy-reply-threshold': 5 }, { commands: [...coreCommands, spec] });
  onTestFinished(() => rig.close());
  return { rig, ended, one: rig.connect(), other: rig.connect() };
}

test('Others are served during a long read, and its client gets its replies in order', async () => {
  const { rig, one, other } = start();
  expect(await rig.ask(one, 'PING', 'AWAIT a', 'AWAIT b', 'ECHO c')).toBe('+PONG');
  expect(await rig.ask(other, 'SET a 1')).toBe('+OK');
  await rig.ask(other, 'LPUSH b 1');
  expect(await rig.ask(one, 'PING')).toMatch(/^\$1 a -WRONGTYPE .* \$1 c \+PONG$/);
  expect(rig.info('commandstats', 'cmdstat_await')).toMatch(/^calls=2,.*failed_calls=1/);
});

test('A long read ends when its client is killed, and at busy-reply-threshold in a transaction', async () => {
  const { rig, ended, one, other } = start();
  await rig.ask(one, 'AWAIT a');
  await rig.ask(other, 'CLIENT KILL TYPE normal');
  expect(await rig.ask(other, 'MULTI', 'AWAIT a', 'EXEC')).toContain('busy-reply-threshold');
  expect(ended).toHaveLength(2);
});
