/**
 * Fast paths that copy by machine words or reuse memory must give the same bytes as the plain
 * paths.
 */
import { describe, expect, it } from 'vitest';
import { serverRig } from '../support/server-rig.js';

const rig = serverRig();
const LETTERS = 'abcdefghijklmnopqrstuvwxyz'.repeat(8);
/** Strings of each length up to 140, with integers between them. */
const WORDS = Array.from({ length: 141 }, (_, n) => [
  LETTERS.slice(n % 7, (n % 7) + n),
  `${n}`,
]).flat();
const shown = (words: string[]) => `[${words.map((word) => `"${word}"`).join(' ')}]`;

describe('elements of a list', () => {
  it('are returned intact at every length, even across reply block boundaries', async () => {
    const all = Array(60).fill(WORDS).flat();
    await rig.client.send('RPUSH', 'long', ...all);
    expect(await rig.ask('LRANGE long 0 -1')).toBe(shown(all));
  });

  it('are in reverse order after a variadic LPUSH', async () => {
    const some = WORDS.slice(0, 140);
    await rig.ask('LPUSH short a b c d');
    await rig.client.send('LPUSH', 'short', ...some);
    expect(await rig.ask('OBJECT ENCODING short')).toBe('"listpack"');
    expect(await rig.ask('RPOP short 200')).toBe(shown([...'abcd', ...some]));
  });
});

it('A string that grows into the memory of a deleted one has zeros in its gaps', async () => {
  await rig.client.send('SET', 'gone', 'x'.repeat(84_000));
  await rig.client.send('SET', 'grows', 'y'.repeat(40_000));
  await Promise.all(
    ['DEL gone', 'SETRANGE grows 50000 a', 'SETRANGE grows 83000 b'].map((line) => rig.ask(line)),
  );
  const expected = `${`${'y'.repeat(40_000).padEnd(50_000, '\0')}a`.padEnd(83_000, '\0')}b`;
  expect(await rig.text('GET', 'grows')).toBe(expected);
});
