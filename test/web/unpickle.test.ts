/** The web UI's text for pickles that Python 3.11 wrote, and for malformed ones. */
import { expect, test } from 'vitest';
import { unpickle } from '../../src/web/page/values/unpickle.js';

const show = (opcodes: string) => unpickle(Buffer.from(`\x80\x04${opcodes}.`, 'latin1'));
/** A tuple that holds the previous one twice, 50 times over. */
const DOUBLED = `N${'2\x86'.repeat(50)}`;

test.each([
  [
    2,
    'gAJ9cQAoWAQAAABpbnRzcQFK/////4oGAAAAAAD/igkBAAAAAAAAAAGHcQJHP/AAAAAAAABdcQMoTohlWAIAAADDqXEEY19jb2RlY3MKZW5jb2RlCnEFWAQAAABhIsO/cQZYBgAAAGxhdGluMXEHhnEIUnEJWAIAAABhdHEKY2RhdGV0aW1lCmRhdGV0aW1lCnELaAVYCwAAAAfDqgECAwQFAAAGcQxoB4ZxDVJxDoVxD1JxEFgFAAAAcHJpY2VxEWNkZWNpbWFsCkRlY2ltYWwKcRJYBAAAADkuOTlxE4VxFFJxFVgEAAAAdXNlcnEWY19fbWFpbl9fClVzZXIKcRcpgXEYfXEZWAIAAABtZXEaaBhzYlgBAAAAb3EbY2NvbGxlY3Rpb25zCk9yZGVyZWREaWN0CnEcKVJxHVgBAAAAYXEeSwFzdS4=',
  ],
  [
    3,
    'gAN9cQAoWAQAAABpbnRzcQFK/////4oGAAAAAAD/igkBAAAAAAAAAAGHcQJHP/AAAAAAAABdcQMoTohlWAIAAADDqXEEQwNhIv9xBVgCAAAAYXRxBmNkYXRldGltZQpkYXRldGltZQpxB0MKB+oBAgMEBQAABnEIhXEJUnEKWAUAAABwcmljZXELY2RlY2ltYWwKRGVjaW1hbApxDFgEAAAAOS45OXENhXEOUnEPWAQAAAB1c2VycRBjX19tYWluX18KVXNlcgpxESmBcRJ9cRNYAgAAAG1lcRRoEnNiWAEAAABvcRVjY29sbGVjdGlvbnMKT3JkZXJlZERpY3QKcRYpUnEXWAEAAABhcRhLAXN1Lg==',
  ],
  [
    4,
    'gASV7AAAAAAAAAB9lCiMBGludHOUSv////+KBgAAAAAA/4oJAQAAAAAAAAABh5RHP/AAAAAAAABdlChOiGWMAsOplEMDYSL/lIwCYXSUjAhkYXRldGltZZSMCGRhdGV0aW1llJOUQwoH6gECAwQFAAAGlIWUUpSMBXByaWNllIwHZGVjaW1hbJSMB0RlY2ltYWyUk5SMBDkuOTmUhZRSlIwEdXNlcpSMCF9fbWFpbl9flIwEVXNlcpSTlCmBlH2UjAJtZZRoGHNijAFvlIwLY29sbGVjdGlvbnOUjAtPcmRlcmVkRGljdJSTlClSlIwBYZRLAXN1Lg==',
  ],
  [
    5,
    'gAWV7AAAAAAAAAB9lCiMBGludHOUSv////+KBgAAAAAA/4oJAQAAAAAAAAABh5RHP/AAAAAAAABdlChOiGWMAsOplEMDYSL/lIwCYXSUjAhkYXRldGltZZSMCGRhdGV0aW1llJOUQwoH6gECAwQFAAAGlIWUUpSMBXByaWNllIwHZGVjaW1hbJSMB0RlY2ltYWyUk5SMBDkuOTmUhZRSlIwEdXNlcpSMCF9fbWFpbl9flIwEVXNlcpSTlCmBlH2UjAJtZZRoGHNijAFvlIwLY29sbGVjdGlvbnOUjAtPcmRlcmVkRGljdJSTlClSlIwBYZRLAXN1Lg==',
  ],
])('protocol %i', (_, base64) => {
  expect(unpickle(Buffer.from(base64, 'base64')).replace(/\s+/g, ' ')).toBe(
    '{ "ints": [ -1, -1099511627776, 18446744073709551617 ], 1.0: [ None, True ], ' +
      '"é": b"a\\"\\xff", "at": datetime.datetime("2026-01-02T03:04:05.000006"), ' +
      '"price": decimal.Decimal("9.99"), "user": __main__.User( state: { "me": <cycle> } ), ' +
      '"o": collections.OrderedDict("a": 1) }',
  );
});

test('a call is only shown, as is a call of its result', () => {
  expect(show('cbuiltins\neval\n\x8c\x011\x85RK\x02\x85R')).toBe('call(builtins.eval("1"), 2)');
});

test.each([
  ['shared parts', DOUBLED],
  ['shared parts in the key of a state', `ca\nb\n)R}${DOUBLED}Nsb`],
  ['deep nesting', `N${'\x85'.repeat(100_000)}`],
  ['shared arguments', `ca\nb\n\x94(${'N'.repeat(100_000)}t\x94(${'h\0h\x01R'.repeat(20_000)}t`],
])('the text is limited: %s', (_, opcodes) => {
  expect(() => show(opcodes)).toThrow('too large');
});

test.each([
  ['a negative length', 'B\xfb\xff\xff\xff'],
  ['a truncated string', '\x8c\x09a'],
  ['trailing bytes', 'N.N'],
  ['an unknown reference', 'h\x07'],
  ['a persistent ID', 'NQ'],
  ['a tuple as a name', `${DOUBLED}2\x93`],
  ['an item set in bytes', `C\x02ab${DOUBLED}K\0s`],
  ['a state of a list', `]}${DOUBLED}Nsb`],
  ['a dict of protocol 0', `(${DOUBLED}Nd`],
])('%s is refused', (_, opcodes) => {
  expect(() => show(opcodes)).toThrow();
});
