/** Released arrays leave the resident memory of the process. */
import { expect, it, onTestFinished } from 'vitest';
import { release } from '../../src/datastructs/memory/release.js';
import { ReleaseThread } from '../../src/datastructs/memory/release-thread.js';

const fill = () => Array.from({ length: 8 }, () => new Uint8Array(33 * 1024 * 1024).fill(1));

it('release() returns the memory at once', () => {
  const before = process.memoryUsage.rss();
  const arrays = fill();
  const full = process.memoryUsage.rss();
  expect(full - before).toBeGreaterThan(200e6);
  for (const array of arrays) release(array);
  expect(full - process.memoryUsage.rss()).toBeGreaterThan(200e6);
});

it('the release thread returns the memory soon after', async () => {
  const thread = new ReleaseThread();
  onTestFinished(() => thread.stop());
  thread.start();
  await expect.poll(() => thread.isUp).toBe(true);
  const arrays = fill();
  const full = process.memoryUsage.rss();
  for (const array of arrays) thread.release(array);
  await expect.poll(() => full - process.memoryUsage.rss()).toBeGreaterThan(200e6);
});
