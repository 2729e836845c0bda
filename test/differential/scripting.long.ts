/**
 * Compares scripting with redis-server. A RESP2 and a RESP3 client send the same requests to both;
 * the replies, the MONITOR output and the final data must be identical.
 * SCRIPT_SEED and SCRIPT_STEPS select other requests.
 */
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { createServer } from '../../src/index.js';
import {
  type RealRedis,
  redisRequirement,
  redisVersion,
  startRealRedis,
} from '../support/real-redis.js';
import { lacks } from '../support/requirements.js';
import { THREADS } from '../support/threads.js';
import { isSince } from './forms.js';
import { Random } from './random.js';
import { ScriptRequests } from './script-requests.js';
import { connectSide, endSide, type Side, type SideStep, takeStep } from './sides.js';

const PROTOCOLS = [2, 3, 2] as const;
const MONITOR = 2;
const STEPS = Number(process.env.SCRIPT_STEPS || 1500);
const SEEDS = process.env.SCRIPT_SEED ? [Number(process.env.SCRIPT_SEED)] : [1, 2, 3];
const TIMEOUT_MS = 300_000;

// With Redis 7.2 the scripts call LOLWUT, whose reply has the server's patch version.
describe.skipIf(lacks(redisRequirement(['7.0'])))('scripts compared with redis-server', () => {
  const isOld = !isSince(redisVersion() ?? '', '7.2');
  let real: RealRedis;

  // Both servers start anew, because nothing else resets math.random.
  beforeEach(async () => {
    real = await startRealRedis(['--enable-debug-command', 'yes']);
  });

  afterEach(async () => {
    await real.stop();
  });

  it.each(SEEDS)(
    'give the same replies, MONITOR output and data (seed %i)',
    async (seed) => {
      const options = { 'enable-debug-command': 'yes', 'lua-compile-at-once': seed % 2 === 0 };
      const server = await createServer({ ...THREADS, ...options });
      onTestFinished(() => server.close());
      const sides: Side[] = [];
      for (const { port } of [real, server]) sides.push(await connectSide(port, PROTOCOLS));
      const random = new Random(seed);
      const requests = new ScriptRequests(random, isOld);
      for (const command of ['FLUSHALL', 'SCRIPT FLUSH', 'FUNCTION FLUSH'])
        await takeAll(sides, { client: 0, commands: [command.split(' ')] });
      await takeAll(sides, { client: MONITOR, commands: [['MONITOR']] });
      for (let i = 0; i < STEPS; i++) {
        const request = requests.next();
        const step = { client: random.below(2), commands: [request] };
        const [theirs, ours] = await takeAll(sides, step);
        expect(ours, request.join(' | ')).toEqual(theirs);
      }
      for (const command of ['DBSIZE', 'DEBUG DIGEST']) {
        const [theirs, ours] = await takeAll(sides, { client: 0, commands: [command.split(' ')] });
        expect(ours).toEqual(theirs);
      }
      sides.forEach(endSide);
    },
    TIMEOUT_MS,
  );

  function takeAll(sides: readonly Side[], step: SideStep): Promise<string[][]> {
    return Promise.all(sides.map(async (side) => (await takeStep(side, step)).map(comparable)));
  }

  /** Without what may differ: times and addresses; and the pings that a step ends with. */
  function comparable(text: string): string {
    return text
      .replaceAll(/\+\d+\.\d{6} \[(\d+) (127\.0\.0\.1:\d+)\]/g, '+[$1 client]')
      .replaceAll(/\+\d+\.\d{6} \[/g, '+[')
      .replaceAll(/\+\[\d+ client\] "PING" "round \d"\r\n/g, '');
  }
});
