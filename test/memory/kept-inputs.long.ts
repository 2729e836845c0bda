/** What a server keeps of a request does not keep the whole request alive: see own-string.ts. */
import { expect, test } from 'vitest';
import { v8Heap } from '../../src/platform/v8-heap.js';
import { Opened } from '../support/opened.js';
import { info, withHeap } from './small-heap.js';

const MIB = 1024 * 1024;
const PAD = 'x'.repeat(MIB / 2);
const opened = new Opened();

const name = (i: number) => `a_name_of_some_length_${i}`;
const document = (i: number) => JSON.stringify({ [name(i)]: 1, id: name(i), pad: PAD });

/** The growth of the live heap over 40 requests. */
async function growth(request: (i: number) => string[], setup = ['PING']): Promise<number> {
  const server = withHeap(256, opened.folder());
  opened.keep({ close: () => server.kill() });
  const client = opened.keep(await (await server.ready()).connect());
  const heapAfter = async (requests: string[][]) => {
    for (const { reply } of await client.pipeline([...requests, ['MEMORY', 'PURGE']])) {
      if (reply.kind === 'error') expect(reply.text.slice(0, 200)).toMatch(/^a_name/);
    }
    return info(client, 'js_heap_used');
  };
  const before = await heapAfter([setup, request(99)]);
  return (await heapAfter(Array.from({ length: 40 }, (_, i) => request(i)))) - before;
}

test.each([
  'return cjson.decode(s).id',
  'local t = {} t[s] = 1',
  'for i = 1, 60 do local t = {} t[s:sub(3, 30)] = 1 for j = 1, 30 do t[i .. ":" .. j] = 1 end end',
  'return ("x"):match(s:sub(3, 30))',
  'return s:sub(3, 30):format()',
  'loadstring(("--" .. s):sub(1, 30), s:sub(1, 30))',
  'return redis.error_reply(cjson.decode(s).id .. " " .. s)',
])('a script: %s', async (body) => {
  const request = (i: number) => ['EVAL', `local s = ARGV[1] ${body}`, '0', document(i)];
  expect(await growth(request)).toBeLessThan(6 * MIB);
});

test.each([
  'cjson.decode(s).id',
  's:sub(1, 30)',
  's:match("[%w_]+")',
  's:gmatch("([%w_]+)")()',
  's:gsub("x+", "")',
  '("%.30s"):format(s)',
  'struct.unpack("c30", s)',
  'cmsgpack.unpack(cmsgpack.pack(s:sub(1, 30), s))',
])('a library that keeps %s', async (value) => {
  const library = `#!lua name=l\nlocal kept = {}
    redis.register_function('f', function(_, a) local s = a[1] kept[#kept + 1] = ${value} end)`;
  const request = (i: number) => ['FCALL', 'f', '0', document(i)];
  expect(await growth(request, ['FUNCTION', 'LOAD', library])).toBeLessThan(3 * MIB);
});

test.each(['TAG', 'TEXT', 'NUMERIC'])('an index on a %s field', async (type) => {
  const request = (i: number) => ['HSET', `k${i}`, 'f', `${name(i)},${' '.repeat(MIB / 2)}`];
  const create = ['FT.CREATE', 'i', 'SCHEMA', 'f', type, 'SORTABLE'];
  expect((await growth(request, create)) - (await growth(request))).toBeLessThan(3 * MIB);
});

test.each([
  'return s:sub(1, 30)',
  'ARGV.s = s',
  'KEYS[1] = s',
  'pcall(cjson.decode, s)',
  'pcall(struct.unpack, "s", s)',
  'redis.pcall(s:sub(1, 30))',
  'pcall(string.format, "%" .. s, 1)',
])('the last script releases its values: %s', async (body) => {
  const server = await opened.server();
  const heap = () => {
    v8Heap.collect('major');
    return v8Heap.usedBytes();
  };
  const before = heap();
  server.call('EVAL', `local s = ("y"):rep(2 ^ 25) ${body}`, 0);
  await expect.poll(heap).toBeLessThan(before + 16 * MIB);
});
