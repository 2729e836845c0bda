/** Loads an incr file after each kind of damage and edit, with the checksums of the original. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { BLOCK_BYTES, FileDigest } from '../../../src/formats/aof/file-digest.js';
import { AofLoad } from '../../../src/formats/aof/load.js';
import { Manifest } from '../../../src/formats/aof/manifest.js';
import { ManifestStore } from '../../../src/formats/aof/manifest-store.js';
import { SumsWriter } from '../../../src/formats/aof/sums-file.js';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import { FakeDisk } from './fake-disk.js';

const PATH = '/dir/a.1.incr.aof';
const command = (...words: string[]): string => encodeRequest(...words).toString();
const withoutAnnotations = (text: string): string => text.replace(/#TS:\d+\r\n/g, '');

/** Commands, transactions and annotations, with random values of up to `valueBytes`. */
async function unitsOf(count: number, valueBytes: number): Promise<string[]> {
  const value = fc.base64String({ minLength: 4, maxLength: valueBytes, size: 'max' });
  return (await fc.sample(value, { numRuns: count })).map((text, i) => {
    const set = command('SET', `k${i}`, text);
    if (i % 5 === 1) return command('MULTI') + set + command('EXEC');
    return i % 5 === 2 ? `#TS:${i}\r\n` : set;
  });
}

const SMALL = await unitsOf(5, 12);
const LARGE = await unitsOf(150, 400);
const [PAGE] = await fc.sample(fc.base64String({ minLength: 20_000, maxLength: 20_000 }), {
  numRuns: 1,
});
const MORE = command('SELECT', '0') + command('DEL', 'k0');

function digestOf(text: string, blockBytes = BLOCK_BYTES): FileDigest {
  const digest = new FileDigest(blockBytes);
  digest.update(Buffer.from(text, 'latin1'));
  return digest;
}

function sumsOf(text: string, blockBytes = BLOCK_BYTES, syncedSize = text.length): string {
  const disk = new FakeDisk();
  new SumsWriter(disk, PATH, digestOf(text, blockBytes)).write(syncedSize);
  return disk.text(`${PATH}.sums`)!;
}

function load(text: string, sums: string, corruptTailMaxBytes = 0) {
  const files = new FakeDisk();
  files.put(PATH, Buffer.from(text, 'latin1'));
  files.put(`${PATH}.sums`, Buffer.from(sums, 'latin1'));
  let warnings = '';
  let run = '';
  const aof = new AofLoad({
    files,
    store: new ManifestStore(files, '/', 'dir', 'a'),
    manifest: Manifest.EMPTY.withNextIncr('a'),
    loadTruncated: true,
    corruptTailMaxBytes,
    checksAof: true,
    checksRdb: true,
    newPreamble: () => expect.unreachable(),
    log: (level, message) => (warnings += level === 'warning' ? message : ''),
    micros: () => 0,
  });
  for (let step = aof.step(); step !== 'end'; step = aof.step())
    if (step === 'command') run += aof.commands.args.encode().toString('latin1');
  const left = files.text(PATH)!;
  const [digest] = aof.positions.digests.values();
  if (digest !== undefined)
    expect({ ...digest, isSuspect: false }).toEqual(digestOf(left, digest.blockBytes));
  return { isRefused: aof.result === 'failed', left, run, warnings };
}

const overwrite = (text: string, at: number, part: string): string =>
  (text.slice(0, at) + part + text.slice(at + part.length)).slice(0, text.length);
const flip = (text: string, bit: number): string =>
  overwrite(text, bit >> 3, String.fromCharCode(text.charCodeAt(bit >> 3) ^ (1 << (bit & 7))));

function expectLoaded(text: string, sums: string, left = text): string {
  const result = load(text, sums);
  expect(result).toMatchObject({ isRefused: false, left, run: withoutAnnotations(left) });
  return result.warnings;
}

/** Nothing wrong has been executed, and the file is untouched. */
function expectRefused(bad: string, good: string, sums: string): string {
  const { isRefused, left, run, warnings } = load(bad, sums);
  expect([isRefused, left === bad, withoutAnnotations(good).startsWith(run)]).toEqual([
    true,
    true,
    true,
  ]);
  return warnings;
}

describe('in a small file', () => {
  const text = SMALL.join('');
  const sums = sumsOf(text, 64);

  test.each(['', MORE])('every flipped bit is refused and located, with %j appended', (more) => {
    for (let bit = 0; bit < 8 * text.length; bit++)
      expect(expectRefused(flip(text, bit) + more, text, sums)).toContain(`byte ${bit >> 3} does`);
  });

  test('no flipped bit or truncation of the checksum file changes the data', () => {
    for (let bit = 0; bit < 8 * sums.length; bit++) {
      const isInHeader = bit < 8 * 32;
      expect(expectLoaded(text, flip(sums, bit)).includes('not verified')).toBe(isInHeader);
    }
    for (let size = 0; size < sums.length; size++) expectLoaded(text, sums.slice(0, size));
    expectRefused(flip(text, 200), text, sums.slice(0, 32));
  });

  test('every truncation loads a prefix, also with zeros in place of unsynced bytes', () => {
    for (let size = 1; size < text.length; size++) {
      const prefixes = SMALL.map((_, i) => SMALL.slice(0, i).join(''));
      const prefix = prefixes.findLast(({ length }) => length <= size);
      const zeroed = text.slice(0, size).padEnd(text.length, '\0');
      expect(expectLoaded(text.slice(0, size), sums, prefix)).toContain('has been truncated');
      expectLoaded(zeroed, sumsOf(text, 64, size), prefix);
      expectRefused(zeroed, text, sumsOf(text, 64, size + 1));
    }
  });

  test('every cut of whole commands loads', () => {
    for (let kept = 0; kept < 2 ** SMALL.length; kept++)
      expectLoaded(SMALL.filter((_, i) => kept & (1 << i)).join(''), sums);
  });
});

describe('in a file of many blocks', () => {
  const text = LARGE.join('');
  const sums = sumsOf(text);

  test.each(['', MORE])('every zeroed sector is refused, with %j appended', (more) => {
    expect(expectLoaded(text + more, sums)).toBe('');
    for (let at = 0; at < text.length; at += 512)
      expectRefused(overwrite(text + more, at, '\0'.repeat(512)), text, sums);
  });

  test('a zeroed sector inside a value is refused, or reported if no checksum covers it', () => {
    const long = command('SET', 'k', 'x'.repeat(10_000));
    for (let at = 512; at < 9500; at += 512) {
      const bad = overwrite(long + MORE, at, '\0'.repeat(512));
      expectRefused(bad, long, sumsOf(long));
      expect(expectLoaded(bad, sumsOf(''))).toContain(`zeros at offset ${at}`);
    }
  });

  test('cuts load with a warning, also if another server has continued the file', async () => {
    const cuts = fc.array(fc.nat(LARGE.length - 1), { minLength: 1 });
    await fc.assert(
      fc.property(cuts, fc.constantFrom('', MORE, MORE.repeat(200)), (cut, more) => {
        const edited = LARGE.filter((_, i) => !cut.includes(i)).join('') + more;
        fc.pre(edited.length !== text.length);
        expect(expectLoaded(edited, sums)).toContain('edited');
      }),
    );
  });

  test('a cut among identical commands loads', () => {
    const same = command('INCR', 'n').repeat(500);
    expectLoaded(same + same, sumsOf(same + command('DECR', 'n') + same));
  });

  test('other bytes in place of any sector are refused, if a recorded block follows', () => {
    for (let at = 0; at < text.length - BLOCK_BYTES - 600; at += 512)
      expectRefused(overwrite(text + MORE, at, 'x'.repeat(512)), text, sums);
  });

  test('damage before and behind a cut is still found', () => {
    const edited = LARGE.toSpliced(60, 1).join('');
    for (const at of [100, edited.length - 5])
      expect(expectRefused(flip(edited, 8 * at), edited, sums)).toContain(`byte ${at} does`);
  });

  test('a damaged tail is discarded on request, with its whole transaction', () => {
    const good = LARGE.slice(0, 141).join('');
    const bad = flip(text, 8 * (good.length + 40));
    const tailBytes = text.length - good.length;
    expect(load(bad, sums, tailBytes - 1).warnings).toContain(`its last ${tailBytes} bytes`);
    expect(load(bad, sums, tailBytes)).toMatchObject({ left: good, run: withoutAnnotations(good) });
  });

  test('damage is found on both sides of the end of a read', () => {
    const long = text.repeat(Math.ceil(2.2e6 / text.length));
    const longSums = sumsOf(long);
    expect(expectLoaded(long, longSums)).toBe('');
    for (const at of [2 ** 20 - 1, 2 ** 20, 2 ** 21 - 1000])
      expect(expectRefused(flip(long, 8 * at), long, longSums)).toContain(`byte ${at} does`);
  });
});

describe.each([
  ['counters', () => command('INCR', 'abc'), 3000],
  ['one page under many keys', (i) => command('SET', `page:${100 + i}`, PAGE), 12],
  ['sparse bitmaps', (i) => command('SET', 'b', overwrite('\0'.repeat(9000), 37 * i, '1')), 12],
])('in a file of %s', (_, unit, count) => {
  const units = Array.from({ length: count }, (_, i) => unit(i));
  const text = units.join('');
  const sums = sumsOf(text);
  const place = fc.integer({ min: 1, max: count - 1 });

  test('a copy loads, whether it is older or newer than its checksums', async () => {
    await fc.assert(
      fc.property(fc.nat(text.length), place, (size, covered) => {
        const result = load(text.slice(0, size), sumsOf(units.slice(0, covered).join('')));
        expect(result.isRefused).toBe(false);
        expect(size - result.run.length).toBeLessThan(units[0].length);
      }),
    );
  });

  test('a backup loads beside the checksums of a history that went another way', async () => {
    await fc.assert(
      fc.property(place, place, (fork, length) => {
        const other = [...units.slice(0, fork), command('DECR', 'abc'), ...units.slice(0, length)];
        expectLoaded(text, sumsOf(other.join('')));
        expectLoaded(other.join(''), sums);
      }),
      { numRuns: 50 },
    );
  });

  test('a flipped bit is refused', async () => {
    await fc.assert(
      fc.property(fc.nat(8 * text.length - 1), (bit) => {
        expectRefused(flip(text, bit), text, sums);
      }),
      { numRuns: 50 },
    );
  });
});

test('two damaged places with only repeating bytes between them are refused', () => {
  const text = [1, 2, 3].map((i) => command('SET', `page:${i}`, PAGE)).join('');
  expectRefused(overwrite(overwrite(text, 5000, '????'), 14_000, '????'), text, sumsOf(text));
});
