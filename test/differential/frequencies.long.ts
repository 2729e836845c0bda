/**
 * Compares LFU counters with redis-server: runs the differential stream and checks OBJECT FREQ of
 * every key after each batch, with every access counted and no decay.
 * FREQ_SEED and FREQ_COUNT select another stream.
 */
import { afterEach, beforeEach, it } from 'vitest';
import { coreCommands } from '../../src/commands/index.js';
import { createServer, type RespdServer } from '../../src/index.js';
import {
  describeWithRedis,
  type RealRedis,
  redisVersion,
  startRealRedis,
} from '../support/real-redis.js';
import { THREADS } from '../support/threads.js';
import { type Form, formsOf, isSince } from './forms.js';
import { runStream } from './stream.js';

const SEEDS = process.env.FREQ_SEED ? [Number(process.env.FREQ_SEED)] : [1, 2, 3];
const COUNT = Number(process.env.FREQ_COUNT || 6000);
/**
 * These update LFU counters differently before 7.2 (a moved key now starts afresh), and 7.0 lacks
 * WITHSCORE.
 */
const OTHERWISE_IN_70 = new Set('move msetnx rename renamenx zrank zrevrank'.split(' '));
const TIMEOUT_MS = 300_000;
const LIMITS = { 'proto-max-bulk-len': '2mb', 'enable-debug-command': 'yes' } as const;

describeWithRedis('OBJECT FREQ compared with redis-server', () => {
  const isOld = !isSince(redisVersion() ?? '', '7.2');
  const sends = ({ name, spec }: Form) =>
    spec.keys !== undefined && spec.group !== 'scripting' && !(isOld && OTHERWISE_IN_70.has(name));
  let respd: RespdServer;
  let redis: RealRedis;

  beforeEach(async () => {
    respd = await createServer({ ...THREADS, port: 0, ...LIMITS });
    redis = await startRealRedis(Object.entries(LIMITS).flatMap(([k, v]) => [`--${k}`, v]));
  });

  afterEach(async () => {
    await respd?.close();
    await redis?.stop();
  });

  it.each(SEEDS)(
    'is the same after random commands (seed %i)',
    async (seed) => {
      const ports = { oursPort: respd.port, theirsPort: redis.port };
      const version = redisVersion()!;
      const forms = formsOf(coreCommands);
      await runStream({ seed, count: COUNT, ...ports, version, forms, sends, frequencies: true });
    },
    TIMEOUT_MS,
  );
});
