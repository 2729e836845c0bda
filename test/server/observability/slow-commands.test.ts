/** Which commands reach the slow log when several are timed together. */
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Server } from '../../../src/app/server.js';
import { coreCommands } from '../../../src/commands/index.js';
import type { CommandSpec } from '../../../src/server/api/command.js';
import { RealClock } from '../../../src/server/clock/clock.js';
import { Config } from '../../../src/server/config/config.js';
import { nodeFiles } from '../../../src/server/config/node-files.js';
import { silentLog } from '../../../src/server/log/silent-log.js';
import { pair } from '../../support/connection.js';
import { setDirective } from '../../support/set-directive.js';
import { turns } from '../../support/wait.js';
import { RigClient } from '../../support/waiting-rig.js';
import { manualStopwatch } from '../../support/work-time.js';

/** `NAP ms`: a command that is flagged `fast` but takes that many milliseconds. */
const nap: CommandSpec = {
  name: 'nap',
  summary: '',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: ['fast'],
  reply: 'OK',
  run({ args, reply }) {
    advance(args.int(1));
    reply.ok();
  },
};

let server: Server;
let advance: (ms: number) => void;

beforeEach(() => {
  advance = manualStopwatch();
});
afterEach(() => server.stop());

/** Sends requests in one write. @returns those in the slow log, oldest first */
async function slowOf(thresholdUsec: number, ...requests: string[]): Promise<string[]> {
  const config = new Config({ workingDirectory: tmpdir(), directories: nodeFiles() });
  setDirective(config, 'slowlog-log-slower-than', thresholdUsec);
  const commands = [...coreCommands, nap];
  server = new Server({ config, clock: new RealClock(), log: silentLog, commands });
  const [mine, its] = pair();
  server.attach(its);
  new RigClient(mine).send(...requests);
  await turns(8);
  return server.slowLog
    .newest(100)
    .map(({ args }) => args.map((arg) => Buffer.from(arg).toString()).join(' '))
    .reverse();
}

describe('slow commands with the fast flag', () => {
  test('reach the slow log when they run alone', async () => {
    expect(await slowOf(20_000, 'nap 30')).toEqual(['nap 30']);
  });

  test('reach the slow log alone between commands that are timed individually', async () => {
    expect(await slowOf(20_000, 'dbsize', 'keys *', 'nap 30', 'keys *', 'dbsize')).toEqual([
      'nap 30',
    ]);
  });

  test('share their duration with the commands that are timed together with them', async () => {
    const pings = Array<string>(9).fill('ping');
    expect(await slowOf(20_000, ...pings, 'nap 30')).toEqual([]);
    await server.stop();
    expect(await slowOf(20_000, 'ping', 'nap 70')).toEqual(['ping', 'nap 70']);
  });

  test('are timed individually if the threshold is below a millisecond', async () => {
    expect(await slowOf(900, 'nap 0', 'nap 3', 'nap 0')).toContain('nap 3');
  });

  test('do not pull a rejected command into the slow log', async () => {
    expect(await slowOf(20_000, 'get', 'nap 70')).toEqual(['nap 70']);
  });
});
