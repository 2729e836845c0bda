/** Layouts of Redis 8.6 to 8.10 and Valkey 9, written by hand. Files of the real servers are in test/corpus. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { StreamedRdb } from '../../../src/formats/snapshot/streamed-rdb.js';
import { checkRdb } from '../../support/check-tools.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { keyspaceFacts } from '../../support/keyspace-facts.js';
import { Opened } from '../../support/opened.js';
import { readRdb, writeRdb } from '../../support/rdb-file.js';
import { emptyKeyspace } from '../rdb-support.js';

type Part = number | string | Part[];

/** A number is a byte; a string gets its length. */
function bytesOf(part: Part): number[] {
  if (typeof part === 'number') return [part];
  return typeof part === 'string' ? [part.length, ...Buffer.from(part)] : part.flatMap(bytesOf);
}
const zeros = (n: number) => Array<number>(n).fill(0);
const file = (header: string, ...parts: Part[]) =>
  Buffer.from([...Buffer.from(header), ...bytesOf([parts, 255, zeros(8)])]);
/** A listpack of small numbers. */
const packed = (...all: number[]) => [
  7 + 2 * all.length,
  7 + 2 * all.length,
  zeros(3),
  all.length,
  0,
  all.map((n) => [n, 1]),
  255,
];

function made(lines: string) {
  const rig = new HandlerRig(coreCommands);
  for (const line of lines.split('; ')) rig.run(line);
  return rig.keyspace;
}

const HASH = 'HSET k 1 8 2 9';
const TEMPLATE = [242, 5, 2, '1', '2'];
const ID = [zeros(7), 1, zeros(8)];
/** No nodes; the length, three IDs, the entries added. */
const EMPTIED = [0, 0, [1, 0], [0, 0], [0, 0], 1];
const WRITTEN: [lines: string, version: number, Part][] = [
  ['ARINSERT k a; ARSET k 9 b', 14, [28, 'k', 2, [1, 0], [0, 0, 'a'], [9, 0, 'b']]],
  [
    'XADD k 1 f v; XCFGSET k IDMP-DURATION 9 IDMP-MAXSIZE 8; XIDMPRECORD k p m 1; XTRIM k MAXLEN 0',
    13,
    [26, 'k', EMPTIED, 0, [9, 8], [1, 'p', 1, 'm', 1, 0], [1, 0]],
  ],
  [
    'XADD k 1 f v; XGROUP CREATE k g 1 ENTRIESREAD 1; XNACK k g FAIL IDS 1 1 FORCE; XTRIM k MAXLEN 0',
    14,
    [
      27,
      'k',
      EMPTIED,
      [1, 'g', 1, 0, 1],
      [1, ID, zeros(8), 0],
      0,
      [1, ID],
      [64, 100, 64, 100, 0, 0, 0],
    ],
  ],
];
const READ: [lines: string, Buffer][] = [
  ...WRITTEN.map(([lines, version, part]): [string, Buffer] => [
    lines,
    file(`REDIS00${version}`, part),
  ]),
  [HASH, file('REDIS0015', 29, 'k', 0, packed(1, 2), packed(77, 8, 9))],
  [HASH, file('REDIS0015', TEMPLATE, 30, 'k', packed(5, 8, 9))],
  [HASH, file('REDIS0015', 31, 'k', [1, 2, '1', '2'], '8', '9')],
  [HASH, file('REDIS0015', TEMPLATE, 32, 'k', 5, '8', '9')],
  ['SET k v', file('REDIS0013', [243, 1, zeros(4), 5, 'meta', 0], 0, 'k', 'v')],
  ['SET k v', file('VALKEY080', [243, 'job', 1, 0, 9], 0, 'k', 'v')],
  [
    `HSETEX k PXAT ${2 ** 41} FIELDS 1 f v`,
    file('VALKEY080', 22, 'k', 1, 'f', 'v', [zeros(5), 2, 0, 0]),
  ],
];

describe.each(READ)('layout %#: %s', (lines, bytes) => {
  const opened = new Opened();
  it('loads, whole and byte by byte, and passes the check', () => {
    for (const chunkBytes of [1, 1000]) {
      const keyspace = emptyKeyspace();
      const leftOut: string[] = [];
      expect(
        readRdb(keyspace, bytes, { chunkBytes, onLeftOut: (what) => leftOut.push(what) }).fault,
      ).toBeUndefined();
      expect(keyspaceFacts(keyspace)).toEqual(keyspaceFacts(made(lines)));
      expect(leftOut).toHaveLength(bytes[9] === 243 ? 1 : 0);
    }
    const path = join(opened.folder(), 'dump.rdb');
    writeFileSync(path, bytes);
    expect(checkRdb([path]).code).toBe(0);
  });

  it('with a flipped bit is refused, or can be saved and loaded again', () => {
    for (let at = 9; at < bytes.length - 9; at++) {
      const keyspace = emptyKeyspace();
      if (readRdb(keyspace, bytes.with(at, bytes[at]! ^ (1 << (at % 8)))).fault !== undefined)
        continue;
      expect(readRdb(emptyKeyspace(), writeRdb(keyspace)).fault).toBeUndefined();
    }
  });
});

it.each(WRITTEN)('%s is written in version %i', (lines, version, part) => {
  const bytes = writeRdb(made(lines));
  expect(bytes.toString('latin1', 0, 9)).toBe(`REDIS00${version}`);
  expect([...bytes.subarray(-9 - bytesOf(part).length, -9)]).toEqual(bytesOf(part));
  const loaded = emptyKeyspace();
  readRdb(loaded, bytes);
  const keyspaces = [made(lines), loaded, made(`${lines}; DEL k`)];
  expect(
    keyspaces.map((one) => new StreamedRdb(one, { auxFields: [], functions: [] }).version),
  ).toEqual([version, version, 9]);
});

it.each([
  ['REDIS0015', 33],
  ['VALKEY080', 24],
])('%s: type %i is refused with its key', (header, type) => {
  const { fault } = readRdb(emptyKeyspace(), file(header, [0, 'other', 'v'], type, 'k', 0));
  expect(`${fault?.key}: ${fault?.reason}`).toBe(`k: unknown type or opcode ${type}`);
});
