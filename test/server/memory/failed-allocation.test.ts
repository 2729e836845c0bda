/** A command whose buffer cannot be allocated replies with OOM and changes nothing. */
import { describe, expect, test, vi } from 'vitest';
import { Opened } from '../../support/opened.js';
import { showReply } from '../../support/resp-client.js';

const OFFSET = 100_000_000;
const opened = new Opened();

describe.each([
  new RangeError('Array buffer allocation failed'),
  Object.assign(new RangeError('Failed to allocate memory'), {
    code: 'ERR_MEMORY_ALLOCATION_FAILED',
  }),
])('after %s', (error) => {
  test.each([
    `SETRANGE k ${OFFSET} a`,
    `SETBIT k ${8 * OFFSET} 1`,
    `BITFIELD k SET u8 #${OFFSET} 1`,
  ])('%s leaves the key as it was', async (request) => {
    const client = await opened.client(await opened.server());
    const ask = async (line: string) => showReply(await client.send(...line.split(' ')));
    const { alloc } = Buffer;
    const spy = vi.spyOn(Buffer, 'alloc').mockImplementation((size, ...rest) => {
      if (size > OFFSET) throw error;
      return alloc(size, ...rest);
    });
    opened.keep({ close: () => spy.mockRestore() });
    expect(await ask(request)).toMatch(/^-OOM /);
    expect(await ask('EXISTS k')).toBe(':0');
    await ask('SET k old');
    expect(await ask(request)).toMatch(/^-OOM /);
    expect(await ask('GET k')).toBe('"old"');
  });
});
