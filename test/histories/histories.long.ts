/** Operators' histories: where Redis 8.8 and respd 0.6.0 agree, today's build does the same. */
import { beforeAll, describe, test } from 'vitest';
import { checkout, RELEASES } from '../releases/releases.js';
import { lacksSuccessors } from '../support/redis-8-valkey.js';
import { lacks } from '../support/requirements.js';
import { execFileSync, spawnSync } from '../support/run-sync.js';
import { explain, findFault, reduce } from './compare.js';
import { History } from './generate.js';
import { NEW_OPTIONS, respdIn } from './installation.js';

const { HISTORIES_SEED = 1, HISTORIES_COUNT = 300, HISTORIES_REDUCE } = process.env;
const SEEDS = Array.from({ length: Number(HISTORIES_COUNT) }, (_, i) => Number(HISTORIES_SEED) + i);

/** The last release that neither verifies nor watches the files of its AOF. */
const { commit } = RELEASES.find(({ version }) => version === '0.6.0')!;
const GIT_HISTORY = {
  isMet: spawnSync('git', ['cat-file', '-e', commit]).status === 0,
  needs: "respd's git history",
};

describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']) || lacks(GIT_HISTORY))('histories', () => {
  const path = checkout(commit);
  beforeAll(() => {
    execFileSync(process.execPath, [path('scripts/build.mjs'), '--no-types'], { timeout: 600_000 });
  });

  test.concurrent.each(SEEDS)('history %i goes as on Redis 8.8 and 0.6.0', async (seed) => {
    const earlier = respdIn(path('dist'), NEW_OPTIONS);
    const fault = await findFault(new History(seed).steps, earlier);
    if (fault) throw explain(seed, HISTORIES_REDUCE ? await reduce(fault, earlier) : fault);
  });
});
