/** The formats of a group's messages, and of the record in a member's files. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatGroupRecord, parseGroupRecord } from '../../../../src/formats/group-record.js';
import {
  formatReport,
  parseReport,
} from '../../../../src/replication/group/state/member-report.js';
import {
  formatAnswer,
  formatFetch,
  formatForward,
  formatJoin,
  parseAnswer,
  parseFetch,
  parseForward,
  parseJoin,
} from '../../../../src/replication/group/state/messages.js';

const SEED = { seed: 1 };
const count = fc.integer({ min: 0, max: 2 ** 49 });
const term = fc.integer({ min: 1, max: 2 ** 49 });
const word = fc.stringMatching(/^[\w.-]{1,64}$/);
const position = fc.record({ term, offset: count });
const id = fc.option(fc.stringMatching(/^[0-9a-f]{16}$/), { nil: undefined });
const record = fc.record({ name: word, id, position: fc.option(position, { nil: undefined }) });
const join = fc.record({
  name: word,
  seat: count,
  size: count,
  runId: word,
  promise: count,
  position: fc.option(position, { nil: undefined }),
  isIntact: fc.boolean(),
  hasKeys: fc.boolean(),
  accepted: count,
  isFailover: fc.boolean(),
  canSave: fc.boolean(),
  knowsIds: fc.constant(true),
  id,
});
const answer = fc.oneof(
  fc.record({ kind: fc.constant('wait'), reason: fc.string() }),
  fc.record({ kind: fc.constant('offer'), term }),
  fc.record({ kind: fc.constant('admit'), position, id }),
);
const seats = fc.subarray([1, 2, 3]);
const report = fc.record({
  ...{ runId: word, name: word, id, position: fc.option(position, { nil: undefined }) },
  mode: fc.constantFrom('elects', 'member', 'single'),
  condition: fc.constantFrom('ready', 'resting', 'loading', 'busy', 'stopping', 'stuck'),
  history: fc.option(fc.record({ id: fc.stringMatching(/^[0-9a-f]{40}$/), offset: count }), {
    nil: undefined,
  }),
  ...{ seat: count, promise: count, term: count, follows: count, successor: count, list: count },
  ...{
    isIntact: fc.boolean(),
    hasKeys: fc.boolean(),
    isMaster: fc.boolean(),
    isFree: fc.boolean(),
  },
  ...{ hears: seats, joined: seats },
});
const address = fc.constantFrom('10.0.0.9:50412', '[fe80::1%eth0]:7379', '?:0');
const forwarded = fc.record({
  ...{ addr: address, laddr: address, isLocal: fc.boolean(), isTls: fc.boolean() },
  userNames: fc.array(fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('latin1'))),
});
const REPORT =
  'v=1 run=a1 mode=elects condition=ready name=mymaster seat=2 id=b2 promise=7 term=7 offset=912 known=1 intact=1 keys=1 history=c3 at=912 master=1 serves=7 free=0 follows=0 successor=0 hears=13 joined=1 list=5';
const JOIN =
  'v=1 name=orders seat=2 size=3 run=a1 promise=7 term=6 offset=912 known=1 intact=1 keys=1 accepted=7 failover=0 saves=1';

test.each([
  ['a join', join, formatJoin, parseJoin],
  ['a fetch', fc.record({ runId: word, position }), formatFetch, parseFetch],
  ['an answer', answer, (value) => `+${formatAnswer(value)}`, parseAnswer],
  ['a report', report, formatReport, parseReport],
  ['a forwarded client', forwarded, formatForward, parseForward],
  ['a record', record, formatGroupRecord, parseGroupRecord],
])('%s is read as it was written', async (_, values, format, parse) => {
  const isKept = (value) => void expect(parse(format(value))).toEqual(value);
  await fc.assert(fc.property(values, isKept), SEED);
});

test('version 1 has this text', () => {
  expect(formatJoin(parseJoin(JOIN))).toBe(JOIN);
  expect(formatReport(parseReport(REPORT))).toBe(REPORT);
  const fetch = { runId: 'a1', position: { term: 7, offset: 912 } };
  expect(formatFetch(fetch)).toBe('v=1 run=a1 term=7 offset=912');
  expect(formatGroupRecord({ name: 'orders', position: fetch.position })).toBe('1:orders:7:912');
  expect(parseJoin(JOIN)).toMatchObject({ knowsIds: false, id: undefined });
  expect(parseJoin(`${JOIN} id=none`)).toMatchObject({ knowsIds: true, id: undefined });
});

test('version 2 of a record has the ID', () => {
  const position = { term: 7, offset: 912 };
  expect(parseGroupRecord('2:orders:7:912:a1')).toEqual({ name: 'orders', id: 'a1', position });
});

test('a new field is ignored, and a new version is refused', () => {
  expect(parseJoin(`${JOIN} zone=b`)).toEqual(parseJoin(JOIN));
  expect(parseJoin(JOIN.replace('v=1', 'v=2'))).toBeUndefined();
  expect(parseGroupRecord('3:orders:7:912:a1')).toBeUndefined();
});

test('a join that lacks any field is refused', () => {
  const fields = JOIN.split(' ');
  for (const i of fields.keys())
    expect(parseJoin(fields.toSpliced(i, 1).join(' '))).toBeUndefined();
});

test('an edited message is refused, or has only exact numbers', async () => {
  const numbersOf = (value) =>
    typeof value === 'object' ? Object.values(value).flatMap(numbersOf) : [value];
  const sample = fc.constantFrom(JOIN, REPORT, '+ADMIT 7 912', '+OFFER 7', '1:orders:7:912');
  const piece = fc.oneof(fc.string(), fc.constantFrom('-', '.5', 'e9', '9'.repeat(20), ' ', '='));
  const check = (text, at, removed, added) => {
    const from = at % text.length;
    const edited = text.slice(0, from) + added + text.slice(from + removed);
    for (const parse of [
      parseJoin,
      parseReport,
      parseForward,
      parseFetch,
      parseAnswer,
      parseGroupRecord,
    ]) {
      const numbers = numbersOf(parse(edited)).filter((value) => typeof value === 'number');
      expect(numbers.filter((n) => !Number.isSafeInteger(n) || n < 0)).toEqual([]);
    }
  };
  await fc.assert(fc.property(sample, fc.nat(), fc.nat(4), piece, check), {
    ...SEED,
    numRuns: 2000,
  });
});
