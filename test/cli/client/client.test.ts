/** The parts of `respd cli` that need no terminal. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { complete, hint } from '../../../src/app/command-help.js';
import { parseClientOptions } from '../../../src/cli/client/client-options.js';
import { jsonReply, readableReply } from '../../../src/resp/reply-text.js';
import { Link } from '../../../src/server/network/link.js';
import { streamPair } from '../../../src/server/stream-pair.js';

/** Parses all replies in these bytes, which arrive in chunks of `size`. */
async function read(bytes: Buffer, size: number) {
  const [near, far] = streamPair();
  const link = new Link(near);
  const replies = [];
  link.onMessage = (reply) => replies.push(reply);
  for (let at = 0; at < bytes.length; at += size) far.write(bytes.subarray(at, at + size));
  far.end();
  await new Promise((resolve) => Object.assign(link, { onClose: resolve }));
  return replies;
}

const REPLIES = [
  ['+OK', 'OK', '"OK"'],
  ['$5 ü\x1b ', '"ü\\x1b\\r\\n"', '"ü\\u001b\\r\\n"'],
  ['=6 txt:hi', 'hi', '"hi"'],
  [':9223372036854775807', '(integer) 9223372036854775807', '9223372036854775807'],
  ['~3 ,inf #t _', '1~ (double) inf\n2~ (true)\n3~ (nil)', '["inf",true,null]'],
  [
    '%1 :1 *2 *0 -NO',
    '1# (integer) 1 =>\n   1) (empty array)\n   2) (error) NO',
    '{"1":[[],{"error":"NO"}]}',
  ],
  ['|1 +a +b $0 ', '""', '""'],
];
const wire = (text: string) => Buffer.from(`${text} `.replaceAll(' ', '\r\n'));

test.each(REPLIES)('formats %j, however it is chunked', async (text, readable, json) => {
  for (const size of [1, 2, 3, 5, 100]) {
    const replies = await read(wire(text), size);
    expect(replies.map((reply) => [readableReply(reply), jsonReply(reply)])).toEqual([
      [readable, json],
    ]);
  }
});

test('corrupt replies at worst close the connection', async () => {
  const whole = wire(REPLIES.map(([text]) => text).join(' '));
  const damage = fc.array(fc.tuple(fc.nat(whole.length - 1), fc.constantFrom(...whole)), {
    maxLength: 4,
  });
  const property = fc.property(damage, fc.integer({ min: 1, max: 40 }), async (changes, size) => {
    const bytes = Buffer.from(whole);
    for (const [at, byte] of changes) bytes[at] = byte;
    for (const reply of await read(bytes, size)) {
      expect(readableReply(reply)).not.toContain('\x1b');
      JSON.parse(jsonReply(reply));
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

test.each([
  ['get', 'key'],
  ['GET a', ''],
  ['set a "b c" nx ex', 'seconds [GET]'],
  ['hset h f', 'value [field value ...]'],
  ['config get', 'parameter [parameter ...]'],
  ['nonsense', ''],
])('the argument hint after %j is %j', (line, wanted) => {
  expect(hint(line)).toBe(wanted);
});

test('completes commands, subcommands and options', () => {
  expect(['HGETA', 'client unp', 'set a b k'].flatMap((line) => complete(line)[0])).toEqual([
    'HGETALL ',
    'unpause ',
    'keepttl ',
  ]);
});

test.each([
  ['SET mode e', []],
  ['SET e', []],
  ['SET k v EX e', []],
  ['SET "a b" e', []],
  ['SET "a b" v e', ['ex ', 'exat ']],
  ['ZADD z n', ['nx ']],
  ['HEXPIRE h 5 f', ['fields ']],
  ['SCAN 0 COUNT c', []],
  ['GEOSEARCH g FROMMEMBER m BYRADIUS 1 k', ['km ']],
  ['SORT l GET a g', ['get ']],
  ['FT.CREATE i SCHEMA f nu', ['numeric ']],
])('%s is completed to %j', (line, words) => expect(complete(line)[0]).toEqual(words));

test.each([
  ['-u redis://app:ab/cd+e=@h:7', { user: 'app', password: 'ab/cd+e=', host: 'h', port: 7 }],
  ['-u redis://:1#?@b@h', { user: '', password: '1#?@b', host: 'h' }],
  ['-u redis://%ff@h', { password: Buffer.of(255) }],
  ['-u redis://ann:@h', { user: 'ann', password: '' }],
  ['-u redis://h?password=a@b', { host: 'h', password: 'a@b' }],
  ['-u unix:///run/a@b', { path: '/run/a@b', password: undefined }],
  ['-n 3 -u redis://h/0', { db: 0 }],
  ['-n 3 -u redis://h/', { db: 3 }],
])('parses %s', (line, wanted) => {
  expect(parseClientOptions(line.split(' '), 'redis-cli')).toMatchObject(wanted);
});

test('parses a URL, and leaves the command untouched', () => {
  expect(
    parseClientOptions(['-u', 'rediss://ann:p%40@[::1]:7/3', 'LRANGE', 'a', '-2', '-1']),
  ).toMatchObject({
    host: '::1',
    port: 7,
    user: 'ann',
    password: 'p@',
    db: 3,
    usesTls: true,
    command: ['LRANGE', 'a', '-2', '-1'],
  });
  expect(() => parseClientOptions(['-u', 'localhost:6379'])).toThrow('takes a URL');
});
