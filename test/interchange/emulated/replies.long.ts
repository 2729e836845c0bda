/**
 * With `emulate`, respd gives the replies and keyspace notifications of the real server and ends with its
 * data, on random histories. DIFF_SEED selects other histories, DIFF_HISTORIES their number, and DIFF_TALLIES=1 prints
 * the figures.
 */
import { describe, expect, it } from 'vitest';
import type { Peer } from '../../differential/known-bugs.js';
import { Opened } from '../../support/opened.js';
import { redisRequirement, startRealRedis } from '../../support/real-redis.js';
import {
  lacksSuccessors,
  RELEASES,
  type Successor,
  startSuccessor,
} from '../../support/redis-8-valkey.js';
import { lacks } from '../../support/requirements.js';
import { ask } from '../../support/resp-client.js';
import { compare } from './comparison.js';
import { differentEvents, unexplained } from './remaining.js';

const SEED = Number(process.env.DIFF_SEED || 1);
const HISTORIES = Number(process.env.DIFF_HISTORIES || 100);
const TIMEOUT_MS = 600_000;
const VARIABLES = Object.keys(RELEASES) as Successor[];
const CONFIG = {
  'proto-max-bulk-len': '2mb',
  'acl-pubsub-default': 'resetchannels',
  'cluster-announce-ip': '127.0.0.1',
  // Redis ends a blocked command at its next tick.
  hz: '100',
};

describe.skipIf(lacksSuccessors(VARIABLES) || lacks(redisRequirement(['7.0'])))('emulate', () => {
  const opened = new Opened();

  async function start(emulate: Peer, isCluster: boolean): Promise<number[]> {
    const config = { ...CONFIG, 'cluster-enabled': isCluster ? 'yes' : 'no' };
    const args = Object.entries(config).flatMap(([name, value]) => [`--${name}`, value]);
    // Redis 6.2 allows DEBUG, and lacks the directive.
    if (emulate !== 'Redis 6.2') args.push('--enable-debug-command', 'yes');
    const variable = VARIABLES.find((one) => RELEASES[one] === emulate);
    const real = await (variable ? startSuccessor(opened, variable, args) : startRealRedis(args));
    opened.keep({ close: () => real.stop('SIGKILL') });
    const ours = await opened.server({
      ...config,
      emulate,
      'enable-debug-command': 'yes',
      debugArena: false,
      log: { debug() {} },
    });
    for (const server of [ours, real]) {
      const client = await opened.client(server);
      // A key that is stored with a past expiry time would count in DBSIZE until the server's next tick.
      expect(await ask(client, 'DEBUG SET-ACTIVE-EXPIRE 0')).toBe('+OK');
      if (isCluster) {
        await client.send('CLUSTER', 'ADDSLOTS', ...Array(16_384).keys());
        await expect.poll(() => ask(client, 'CLUSTER INFO')).toContain('state:ok');
      }
      await client.send('QUIT');
    }
    return [ours.port, real.port];
  }

  it.each<Peer>([...Object.values(RELEASES), 'Redis 7.0'])(
    'answers as %s does, standalone and in a cluster',
    async (peer) => {
      const problems: string[] = [];
      let [sent, different] = [0, 0];
      for (const isCluster of [false, true]) {
        const ports = await start(peer, isCluster);
        const seed = isCluster ? SEED + 1000 : SEED;
        for await (const one of compare({ peer, ports, isCluster, seed, histories: HISTORIES })) {
          sent += one.count;
          different += one.differences.length;
          problems.push(...unexplained(peer, one.differences));
          if (one.differences.length === 0) problems.push(...differentEvents(peer, one));
        }
      }
      if (process.env.DIFF_TALLIES) console.log(`${peer}: ${different} of ${sent} replies differ`);
      expect(problems.slice(0, 20)).toEqual([]);
      expect(different / sent).toBeLessThanOrEqual(0.01);
    },
    TIMEOUT_MS,
  );
});
