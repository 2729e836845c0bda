/**
 * Skips tests that need something this machine lacks: a peer server, a program or a namespace. With
 * CI set that is a failure, because a skipped test proves nothing. TEST_ALLOW_OTHER_REDIS=1 exempts
 * one case: a redis-server is installed, but the test needs another version.
 *
 *     describe.skipIf(lacks(programInPath('tmux')))('in a terminal', () => …);
 */
import { test } from 'vitest';

export interface Requirement {
  readonly isMet: boolean;
  /** What is needed and how to get it. It follows the word "Needs". */
  readonly needs: string;
  /** Whether a redis-server is installed, so that only its version can be the problem. */
  readonly hasOtherRedis?: boolean;
  /** Whether it belongs to an optional part of CI, which is skipped even with CI set. */
  readonly isOptional?: boolean;
}

export function maySkip(requirement: Requirement, env = process.env): boolean {
  const { hasOtherRedis = false, isOptional = false } = requirement;
  return isOptional || !env.CI || (hasOtherRedis && env.TEST_ALLOW_OTHER_REDIS === '1');
}

/**
 * The condition for `skipIf`. For each unmet requirement it adds a test to the current suite, which
 * is skipped with the reason (see skip-reporter.ts) or fails with it.
 */
export function lacks(...requirements: Requirement[]): boolean {
  const unmet = requirements.filter(({ isMet }) => !isMet);
  for (const requirement of unmet) {
    test('the machine has what the tests need', ({ skip }) => {
      const reason = `Needs ${requirement.needs}.`;
      skip(maySkip(requirement), reason);
      throw new Error(`${reason} CI is set, so these tests may not be skipped.`);
    });
  }
  return unmet.length > 0;
}
