/**
 * Makes every test repeatable. It seeds fast-check, and replaces `Math.random`, from which an
 * in-process server takes its hash seed and its choice of keys to evict. The generator restarts for
 * each file and each test, so the numbers do not depend on which tests ran before.
 * `TEST_SEED` selects other cases.
 */
import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { beforeEach } from 'vitest';
import { seeded } from './seeded.js';

const SEED = Number(process.env.TEST_SEED ?? 1);
const RANGE = 2 ** 32;

const generatorFor = (name: string) =>
  seeded(createHash('sha1').update(`${SEED} ${name}`).digest().readUInt32BE());

let next = generatorFor('');
Math.random = () => next(RANGE) / RANGE;
beforeEach(({ task }) => {
  next = generatorFor(task.name);
});
fc.configureGlobal({ seed: SEED });
