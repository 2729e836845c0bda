// @slow
import * as fc from 'fast-check';
import { createClient } from 'redis';
import { describe, expect, test } from 'vitest';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { atOnce } from '../../../src/datastructs/work.js';
import { JsonDocument } from '../../../src/modules/json/document.js';
import { editMatches } from '../../../src/modules/json/edit.js';
import { findMatches } from '../../../src/modules/json/path/evaluate.js';
import { compileJsonPath, selectJson } from '../../../src/modules/json/select.js';
import { Budget, JsonError } from '../../../src/modules/json/value/limits.js';
import { JsonParser } from '../../../src/modules/json/value/parse.js';
import { Printer } from '../../../src/modules/json/value/print.js';
import { detach } from '../../../src/modules/json/value/rewriter.js';
import { Opened } from '../../support/opened.js';
import { say, showReply } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';
import { until } from '../../support/wait.js';

const ROUNDS = 10 * Number(process.env.FUZZ_ROUNDS ?? 40);
const opened = new Opened();
const parse = (text: string) => detach(new JsonParser(Buffer.from(text)).parse());
const reprinted = (text: string) => String(atOnce(new Printer(new Budget()).text(parse(text))));

function unless<T>(refusal: new () => Error, work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof refusal) return undefined;
    throw error;
  }
}

function* damaged(text: string): Generator<string> {
  const below = seeded(1);
  for (let i = 0; i < ROUNDS; i++)
    yield [...text].toSpliced(below(text.length), below(3), text[below(text.length)]).join('');
}

describe('the JSON and JSONPath parsers', () => {
  test('round-trip any value', async () => {
    const stringUnit = fc.constantFrom(...'au"\\/\n\0é€😀');
    const property = fc.property(fc.json({ stringUnit, maxDepth: 3 }), (text) => {
      expect(JSON.parse(reprinted(text))).toEqual(JSON.parse(text));
    });
    await fc.assert(property, { seed: 1, numRuns: ROUNDS / 4 });
  });

  test('refuse the texts that JSON.parse refuses', () => {
    for (const text of damaged('{"a":[-0.5e+1, 10,true,null,{}],"":"\\u00e9\\n","a":[]}'))
      expect(
        unless(JsonError, () => JSON.parse(reprinted(text))),
        text,
      ).toEqual(unless(SyntaxError, () => JSON.parse(text)));
  });

  test('evaluate a mutated path or reject it with a JsonError', () => {
    const document = new JsonDocument(new Arena(), parse('{"a":[{"b":"x"},2,[3]]}'));
    const paths = damaged('$..a[?(@.b =~ "x+" || !(@[0:2].sum() % 2 in [1,{"c":0}]) && @~)].*');
    const results = [...paths].map((path) =>
      unless(JsonError, () => selectJson(document, compileJsonPath(path))),
    );
    expect(results).toContainEqual(['"x"']);
    expect(results).toContain(undefined);
  });
});

describe('a JSON document', () => {
  test('matches a model while it grows and shrinks', async () => {
    const server = await opened.server();
    const redis = opened.redis(server);
    const below = seeded(2);
    const text = () => 'é\n\u0001x'.repeat(below([3, 3, 40, 500, 2000][below(5)]));
    const value = () => [below(1000), text(), [text()], { in: text() }][below(4)];
    const model = { list: [] as unknown[], map: {} as Record<string, unknown>, text: '' };
    const send = (name: string, path: string, ...more: unknown[]) =>
      redis.call(`JSON.${name}`, 'k', path, ...more.map((one) => JSON.stringify(one)));
    const get = async (path: string) => JSON.parse((await send('GET', path)) as string);
    await send('SET', '$', model);
    for (let round = 0; round < ROUNDS; round++) {
      const { list, map } = model;
      const [one, at, name, tail] = [value(), below(list.length || 1), `n${below(30)}`, text()];
      const choice = round % 100 === 99 ? -1 : below(list.length > 0 ? 9 : 6);
      if (choice < 0) {
        Object.assign(model, { list: list.slice(at, at + 3), map: {}, text: '' });
        await Promise.all([
          send('ARRTRIM', 'list', at, at + 2),
          send('CLEAR', 'map'),
          send('SET', 'text', ''),
        ]);
      } else if (choice < 2) {
        list.splice(at, 0, one, round);
        expect(await send('ARRINSERT', 'list', at, one, round)).toBe(list.length);
      } else if (choice < 4) {
        map[name] = one;
        await (choice === 2
          ? send('SET', `map.${name}`, one)
          : send('MERGE', 'map', { [name]: one }));
      } else if (choice === 4) {
        expect(await send('DEL', `map.${name}`)).toBe(Number(name in map));
        delete map[name];
      } else if (choice === 5) {
        model.text += tail;
        expect(await send('STRAPPEND', 'text', tail)).toBe(Buffer.byteLength(model.text));
      } else if (choice === 6) {
        expect(await send('ARRINDEX', 'list', list[at], at)).toBe(at);
        expect(await send('ARRPOP', 'list', at)).toBe(JSON.stringify(list.splice(at, 1)[0]));
      } else {
        for (let i = at; i < list.length; i += 7) list[i] = one;
        await send('SET', `$.list[${at}::7]`, one);
      }
      if (round % 20 === 0) expect(await get('.')).toEqual(model);
      if (round % 70 === 0) await send('SET', '$', model);
    }
    await redis.del('k');
    expect(server.core.keyspace.databases[0].arena.leaks()).toEqual([]);
  });

  test('copies only one part on a small change', () => {
    const before = parse(`{${Array.from({ length: 20_000 }, (_, i) => `"n${i}":${i}`)}}`);
    const budget = new Budget(1000);
    const matches = atOnce(findMatches(before, compileJsonPath('n15000'), budget));
    const { parts } = editMatches(before, matches, () => parse('1'), budget)!.big!;
    expect(parts.length).toBeGreaterThan(10);
    expect(parts.filter((part) => !before.big!.parts.includes(part))).toHaveLength(1);
  });

  test('leaks no arena blocks', () => {
    const arenas = [new Arena({ debug: true }), new Arena({ debug: true })];
    const document = new JsonDocument(arenas[0], parse('1'));
    for (const length of [100, 20_000, 1]) document.store(parse(`"${'x'.repeat(length)}"`));
    document.moveTo(arenas[1]);
    expect(selectJson(document, compileJsonPath('$'))).toEqual(['"x"']);
    document.dispose();
    expect(arenas.flatMap((arena) => arena.leaks())).toEqual([]);
  });

  test('can be changed during a long read, which sees it as it was', async () => {
    const server = await opened.server();
    const [reader, writer] = [await opened.client(server), await opened.client(server)];
    await say(writer, `JSON.SET k $ [${Array(500).fill(1)}]`);
    const read = say(reader, `JSON.GET k '$[?$.sum() == 500].count()'`);
    await until(async () => (await say(writer, 'INFO stats')).includes('keyspace_hits:1'));
    await say(writer, 'JSON.SET k $[0] 2');
    expect(await read).toBe('"[500]"');
  });

  test('works with node-redis, and sends a keyspace notification for each change', async () => {
    const { url } = await opened.server({ 'notify-keyspace-events': 'KA' });
    const { json } = opened.keep(await createClient({ url }).connect());
    const listener = opened.keep(await createClient({ url }).connect());
    const events: string[] = [];
    await listener.subscribe('__keyspace@0__:k', (event) => events.push(event));
    await json.set('k', '$', { name: 'Zoë', tags: [] });
    await json.merge('k', '$', { age: 1 });
    expect(await json.clear('k', { path: '$.tags' })).toBe(0);
    expect(await json.numIncrBy('k', '$.age', 1.5)).toEqual([2.5]);
    expect(await json.arrAppend('k', '$.tags', 'a', { b: 1 })).toEqual([2]);
    expect(await json.arrPop('k', { path: '$.tags' })).toEqual([{ b: 1 }]);
    expect(await json.get('k')).toEqual({ name: 'Zoë', tags: ['a'], age: 2.5 });
    expect(await json.mGet(['k', 'none'], '$.age')).toEqual([[2.5], null]);
    await json.forget('k');
    await listener.ping();
    expect(events.join(' ')).toBe(
      'json.set json.merge json.numincrby json.arrappend json.arrpop json.del',
    );
  });
});

describe('JSON in DUMP payloads', () => {
  const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
  /** Type 7, the name and the version in 64 bits, the parts, the end. */
  const value = (version: number, parts: string) =>
    hex(`07 81 45e25238df912c0${version} ${parts} 00`);
  const string = (bytes: string) => `05 ${(0x4000 + hex(bytes).length).toString(16)} ${bytes}`;
  const TREE =
    '0220 0201 024080 050161 024040 0205 0201 0202 050122 0210 050131 0208 0281ffffffffffffffff 0204 04000000000000f03f';
  const CBOR =
    'a1 6161 9f f6 f5 20 1bffffffffffffffff f9be00 fa3f800000 fb3fb999999999999a 6122 80 ff';
  const TYPED =
    '86 d840420102 d84d42feff d854420001 d855440000c03f da00010000 42c03f d84f48ffffffffffffff7f';

  async function start() {
    const client = await opened.start({ 'enable-debug-command': 'yes' });
    await say(client, 'DEBUG SET-SKIP-CHECKSUM-VALIDATION 1');
    const restore = async (bytes: Buffer) =>
      showReply(
        await client.send(
          'RESTORE',
          'k',
          0,
          Buffer.concat([bytes, hex('0b00'), Buffer.alloc(8)]),
          'REPLACE',
        ),
      );
    return { client, restore };
  }

  test('is written as version 3', async () => {
    const { client } = await start();
    await say(client, 'JSON.SET k $ "[ 1.0 ]"');
    const { bytes } = (await client.send('DUMP', 'k')) as { bytes: Buffer };
    expect(bytes.subarray(0, -10)).toEqual(value(3, '05 05 5b312e305d'));
  });

  test.each([
    [0, TREE, '{"a":[null,"\\"",true,-1,1.0]}'],
    [2, '05025b5d 0200', '[]'],
    [2, '05025b5d 0201 050161 050162', '[]'],
    [3, '05c007', '7'],
    [4, string(CBOR), '{"a":[null,true,-1,18446744073709551615,-1.5,1.0,0.1,"\\"",[]]}'],
    [
      4,
      string('83 d85544cdcccc3d d85444662eff7b da00010000 42cd3d'),
      '[[0.1],[0.1,65504.0],[0.1]]',
    ],
    [4, string(TYPED), '[[1,2],[-2],[0.00001526],[1.5],[1.5],[9223372036854775807]]'],
  ])(
    'is read in version %i, and is rejected or still valid when corrupted',
    async (version, parts, text) => {
      const { client, restore } = await start();
      expect(await restore(value(version, parts))).toBe('+OK');
      expect(await say(client, 'JSON.GET k')).toBe(JSON.stringify(text));
      const below = seeded(3);
      for (let round = 0; round < ROUNDS / 10; round++) {
        const bytes = value(version, parts);
        bytes[10 + below(bytes.length - 10)] = below(256);
        expect(await restore(bytes)).toMatch(/^\+OK|^-ERR Bad data/);
        expect(JSON.parse(JSON.parse(await say(client, 'JSON.GET k')))).toBeDefined();
      }
    },
  );

  test('is rejected if it is nested too deeply', async () => {
    const { restore } = await start();
    expect(await restore(value(4, string('81'.repeat(16_000))))).toMatch(/^-ERR Bad data/);
    expect(await restore(value(0, '024040 0201'.repeat(16_000)))).toMatch(/^-ERR Bad data/);
  });
});
