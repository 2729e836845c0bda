import { once } from 'node:events';
import { afterEach, describe, expect, it } from 'vitest';
import { RELEASE_MIN } from '../../../src/datastructs/memory/release.js';
import { ReleaseThread } from '../../../src/datastructs/memory/release-thread.js';
import { turns } from '../../support/wait.js';

const MIB = 1024 * 1024;
const POLL = { interval: 5 };

const thread = new ReleaseThread();

describe('the release thread', () => {
  afterEach(() => thread.stop());

  it('detaches big arrays', async () => {
    thread.start();
    expect(thread.isStarted).toBe(true);
    await expect.poll(() => thread.isUp, POLL).toBe(true);
    const arrays = Array.from({ length: 8 }, () => new Uint8Array(33 * MIB));
    for (const array of arrays) thread.release(array);
    expect(arrays.map((array) => array.length)).toEqual(arrays.map(() => 0));
  });

  it('leaves small arrays to the collector', async () => {
    thread.start();
    await expect.poll(() => thread.isUp, POLL).toBe(true);
    const small = new Uint8Array(100);
    thread.release(small);
    expect(small.length).toBe(100);
  });

  it('releases short arrays synchronously while it is not running', async () => {
    const before = new Int32Array(RELEASE_MIN);
    thread.release(before);
    expect(before.length).toBe(0);
    const exited = once(process, 'worker').then(([worker]) => once(worker, 'exit'));
    thread.start();
    const starting = new Int32Array(RELEASE_MIN);
    thread.release(starting);
    expect(starting.length).toBe(0);
    thread.stop();
    expect(thread.isStarted).toBe(false);
    await exited;
    expect(thread.isUp).toBe(false);
  });

  it('is started by the first long array, which is queued until it runs', async () => {
    const long = new Uint8Array(33 * MIB);
    thread.release(long);
    expect(thread.hasQueued).toBe(true);
    expect(long.length).toBe(33 * MIB);
    await expect.poll(() => thread.isUp, POLL).toBe(true);
    expect(thread.hasQueued).toBe(false);
    expect(long.length).toBe(0);
  });

  it('releases the queued arrays when it is stopped, and then does not start', async () => {
    const long = new Uint8Array(33 * MIB);
    thread.release(long);
    thread.stop();
    expect(thread.hasQueued).toBe(false);
    expect(long.length).toBe(0);
    await turns(1);
    expect(thread.isStarted).toBe(false);
  });

  it('can be started again', async () => {
    thread.start();
    thread.stop();
    thread.start();
    await expect.poll(() => thread.isUp, POLL).toBe(true);
  });
});
