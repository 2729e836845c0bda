/** Lets a test change the data in the middle of a long read. */
import { expect, vi } from 'vitest';
import type { Work } from '../../src/datastructs/work.js';
import type { RespdServer } from '../../src/index.js';
import type { Opened } from './opened.js';
import { say } from './resp-client.js';
import { until } from './wait.js';

/** Starts a long read, and pauses it after its first step. @returns the function that resumes it, with the `reply` */
export async function pausedRead(opened: Opened, handle: RespdServer, line: string) {
  const { longReads } = handle.core;
  const run = longReads.run.bind(longReads);
  let resume: (() => void) | undefined;
  function* paused(work: Work): Work {
    expect(work.next().done).toBe(false);
    yield* longReads.sleep((wake) => {
      resume = wake;
    });
    yield* work;
  }
  vi.spyOn(longReads, 'run').mockImplementationOnce((work) => run(paused(work)));
  const reply = say(await opened.client(handle), line);
  await until(() => resume !== undefined);
  const finish = () => {
    resume!();
    return reply;
  };
  return Object.assign(finish, { reply });
}
