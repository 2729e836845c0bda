/** Host name lookups while those of other names hang. */
import dns from 'node:dns';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findAddresses } from '../../../src/server/network/host-lookups.js';
import { LookupProcess } from '../../../src/server/network/lookup-process.js';
import { Opened } from '../../support/opened.js';
import { run } from '../../support/resp-client.js';

const opened = new Opened();
const LOOPBACK = { address: '127.0.0.1', family: 4 };

/** Holds this process's lookups. @returns a function for each of them that lets it succeed */
function holdLookups(): (() => void)[] {
  const held: (() => void)[] = [];
  const hold = (_name: string, _options: object, done: (error: null, found: object) => void) =>
    held.push(() => done(null, [LOOPBACK]));
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(hold as never);
  onTestFinished(() => {
    spy.mockRestore();
    for (const release of held) release();
  });
  return held;
}

test('callers share the running lookup of a name, whose result is not cached', async () => {
  const held = holdLookups();
  for (const round of [1, 2, 3]) {
    const lookups = [1, 2, 3].map(() => findAddresses('localhost', {}));
    await expect.poll(() => held.length).toBe(round);
    held.at(-1)!();
    expect((await Promise.all(lookups)).flat()).toEqual([LOOPBACK, LOOPBACK, LOOPBACK]);
  }
});

test('a server is reached by name while other names occupy the thread pool', async () => {
  const [source, target] = [await opened.server({ port: 0 }), await opened.server({ port: 0 })];
  const client = await opened.client(source);
  const held = holdLookups();
  for (const name of ['a.invalid', 'b.invalid']) void findAddresses(name, {});
  expect(await run(client, 'SET k v', `MIGRATE localhost ${target.port} k 0 60000`)).toBe('+OK');
  expect(held).toHaveLength(2);
});

test('the child process passes on errors, and gives its lookups back when it ends', async () => {
  const child = new LookupProcess();
  await expect(child.find('localhost', { family: 5 })).rejects.toMatchObject({
    code: 'ERR_INVALID_ARG_VALUE',
  });
  expect(await child.find('localhost', { family: 4 })).toContainEqual(LOOPBACK);
  const interrupted = child.find('localhost', {});
  child.stop();
  expect([await interrupted, await child.find('localhost', {})]).toEqual([undefined, undefined]);
});
