/**
 * Commands, options and keyspace events added after Redis 7.2 for strings, hashes, lists, sets,
 * sorted sets, bitmaps and GEO.
 */
import { describe, expect, test } from 'vitest';
import { describeReplies } from '../support/module-type.js';
import { Opened } from '../support/opened.js';
import { Recorder } from '../support/recorder.js';
import { say, showReply } from '../support/resp-client.js';
import { seeded } from '../support/seeded.js';
import { WaitingRig } from '../support/waiting-rig.js';

const SYNTAX = '-ERR syntax error';
const WRONG_TYPE = /^-WRONGTYPE/;
const LATER = 4_100_000_000_000;

describeReplies('comparisons of strings', [
  ['SET k v IFEQ a', 'null-bulk'],
  ['SET k "Hello world" IFDNE short', '+OK'],
  ['DIGEST k', '"b6acb9d84a38ff74"'],
  ['SET k v IFDEQ short GET', '-ERR must be exactly 16 hexadecimal characters'],
  ['SET k v IFDNE b6acb9d84a38ff74 GET', '"Hello world"'],
  ['SET k v IFDEQ B6ACB9D84A38FF74', '+OK'],
  ['SET k w IFNE v', 'null-bulk'],
  ['SET k w IFEQ v NX', 'null-bulk'],
  ['SET k w NX IFEQ v', SYNTAX],
  ['SET k w IFEQ v GET', '"v"'],
  ['DELEX k IF w', /^-ERR Invalid condition/],
  ['DELEX k IFNE w', ':0'],
  ['DELIFEQ k v', ':0'],
  ['DELIFEQ k w', ':1'],
  ['DIGEST k', 'null-bulk'],
  'RPUSH l a',
  ['SET l v IFNE a', WRONG_TYPE],
  ['DELIFEQ l a', WRONG_TYPE],
  ['DELEX l IFEQ a', '-ERR Key should be of string type if conditions are specified'],
  ['DELEX l', ':1'],
]);

describeReplies('MSETEX and INCREX', [
  [`MSETEX 2 a 50 b 2 NX PXAT ${LATER}`, ':1'],
  ['MSETEX 2 a 1 c 3 XX', ':0'],
  ['MSETEX 0 a 1', '-ERR invalid numkeys value'],
  ['MSETEX 2 a 1', '-ERR wrong number of key-value pairs'],
  ['COMMAND GETKEYS MSETEX 3 a 1 b 2 c 3 NX', '["a" "b" "c"]'],
  ['INCREX a BYINT 5 UBOUND 30 PERSIST', '[:50 :0]'],
  ['INCREX a BYINT 5 UBOUND 30 SATURATE EX 100 ENX', '[:30 :-20]'],
  ['PEXPIRETIME a', `:${LATER}`],
  ['INCREX a BYFLOAT 0.5 PERSIST', '["30.5" "0.5"]', '[,30.5 ,0.5]'],
  ['TTL a', ':-1'],
  ['INCREX b BYINT 9223372036854775807', '[:2 :0]'],
  ['INCREX b PXAT 1', '[:3 :1]'],
  ['INCREX c LBOUND 5', '[:0 :0]'],
  ['EXISTS b c', ':0'],
  ['INCREX c ENX', '-ERR ENX flag requires an expiration'],
  ['INCREX c LBOUND 2 UBOUND 1', "-ERR LBOUND can't be greater than UBOUND"],
]);

describeReplies('HIMPORT', [
  ['HIMPORT PREPARE u name id age ""', '+OK'],
  ['HIMPORT PREPARE u a b a', /duplicate field name/],
  'HSETEX h EX 1000 FIELDS 1 old 1',
  ['HIMPORT SET h u Ann 7 30 x', '+OK'],
  ['HVALS h', '["x" "7" "30" "Ann"]'],
  [`HIMPORT SET h u ${'n'.repeat(9000)} 8 31 x`, '+OK'],
  ['HMGET h id age', '["8" "31"]'],
  ['HIMPORT SET h u Ann', /value count does not match/],
  'SET s v',
  ['HIMPORT SET s u Ann 7 30 x', WRONG_TYPE],
  'HIMPORT PREPARE v a',
  ['HIMPORT DISCARD u', ':1'],
  ['HIMPORT DISCARD u', ':0'],
  ['HIMPORT DISCARDALL', ':1'],
  'HIMPORT PREPARE v a',
  'RESET',
  ['HIMPORT SET h v 1', '-ERR no such fieldset'],
]);

describeReplies('combinations', [
  'MSET x "\\xf0" y "\\xcc" z "\\xaa"',
  ['BITOP DIFF d x y z', ':1'],
  ['BITFIELD d GET u8 0', `[:${0x10}]`],
  'BITOP DIFF1 d x y z',
  ['BITFIELD d GET u8 0', `[:${0x0e}]`],
  'BITOP ANDOR d x y z',
  ['BITFIELD d GET u8 0', `[:${0xe0}]`],
  'BITOP ONE d x y z',
  ['BITFIELD d GET u8 0', `[:${0x16}]`],
  ['BITOP DIFF d x', /at least two source keys/],
  'SADD a 1 2 3',
  'SADD b 3 m',
  'SADD c m n',
  ['SUNIONCARD 4 a b c none APPROX LIMIT 0', ':5'],
  ['SUNIONCARD 2 a b LIMIT 2', ':2'],
  ['SUNIONCARD 1 none', ':0'],
  ['SUNIONCARD 2 a x', WRONG_TYPE],
  ['SDIFFCARD 3 a b none', ':2'],
  ['SDIFFCARD 2 a b LIMIT 1', ':1'],
  ['SDIFFCARD 2 a a', ':0'],
  ['SDIFFCARD 2 none a', ':0'],
  ['SDIFFCARD 1 a APPROX', SYNTAX],
  'ZADD s 10 m',
  ['ZINTER 2 s b WEIGHTS 2 3 AGGREGATE COUNT WITHSCORES', '["m" "5"]', '[["m" ,5]]'],
]);

describeReplies('LMOVEM', [
  'RPUSH a 1 2 3 4 5 6 7 8 9',
  ['LMOVEM a b LEFT LEFT COUNT 2 OBO', '["2" "1"]'],
  ['LMOVEM a b LEFT LEFT EXACTLY 2 BULK', '["3" "4"]'],
  ['LMOVEM a b RIGHT RIGHT COUNT 2 OBO', '["9" "8"]'],
  ['LMOVEM a a LEFT RIGHT', '["5"]'],
  ['LMOVEM a b LEFT LEFT EXACTLY 4 BULK', 'null-array'],
  ['BLMOVEM a b LEFT LEFT 0.001 EXACTLY 4 BULK', 'null-array'],
  ['BLMOVEM a b RIGHT LEFT 0 COUNT 4 BULK', '["6" "7" "5"]'],
  ['LRANGE b 0 -1', '["6" "7" "5" "3" "4" "2" "1" "9" "8"]'],
  ['SET a v NX', '+OK'],
  ['LMOVEM b a LEFT LEFT', WRONG_TYPE],
  ['LMOVEM b c LEFT LEFT COUNT 0 OBO', /^-ERR count/],
  ['LMOVEM b c LEFT LEFT COUNT 1', SYNTAX],
]);

describeReplies('polygons, as Valkey 9.0 answers', [
  'GEOADD g 10 10 a 12 14 b 19 30 c',
  ['GEOSEARCH g BYPOLYGON 3 5 5 20 5 10 40 WITHDIST', '[["a" "759543.5298"] ["b" "289997.7237"]]'],
  ['GEOSEARCH g BYPOLYGON 4 1 1 2 2 3 3', /at least 3 vertices/],
  ['GEOSEARCH g BYPOLYGON 3 1 1 2 2 3 3 FROMMEMBER a', SYNTAX],
  ['GEOSEARCH g BYRADIUS 1 m BYPOLYGON 3 1 1 2 2 3 3', SYNTAX],
]);

describe('newer commands', () => {
  const opened = new Opened();
  const start = () => {
    const rig = opened.keep(new WaitingRig({ save: [] }));
    const client = rig.connect();
    return { rig, ask: (lines: string) => rig.ask(client, ...lines.split('; ')) };
  };

  test.each([
    ['SET k 1', 'SET k 2 IFEQ 1 GET KEEPTTL', 'SET k 2 KEEPTTL'],
    ['SET k 1', 'SET k 2 IFEQ 1 PXAT 1', 'DEL k'],
    ['SET k 1', 'SET k 2 IFNE 1; INCREX k UBOUND 1; BITOP ONE d x; DELEX k IFEQ 1', 'DEL k'],
    ['SET k 1', `INCREX k EXAT ${LATER / 1000}`, `SET k 2 PXAT ${LATER}`],
    ['SET k 1', 'MSETEX 2 a 1 b 2 NX', 'MULTI; SET a 1; SET b 2; EXEC'],
    ['SET k 1', 'BITOP ONE d k', 'SET d 1'],
    ['ZADD z 5 m', 'ZUNIONSTORE d 1 z AGGREGATE COUNT', 'MULTI; DEL d; ZADD d 1 m; EXEC'],
    ['GEOADD g 10 10 m', 'GEOSEARCHSTORE g g BYPOLYGON 3 1 1 2 2 1 2', 'DEL g'],
    ['HSET h a 1; HIMPORT PREPARE u f', 'HIMPORT SET h u 2', 'MULTI; DEL h; HSET h f 2; EXEC'],
    ['RPUSH a 1 2 3', 'LMOVEM a b LEFT LEFT COUNT 2 BULK', 'MULTI; LPOP a 2; LPUSH b 2 1; EXEC'],
    ['RPUSH a 1 2', 'LMOVEM a a LEFT LEFT COUNT 2 OBO', 'MULTI; LPUSH a 1 2; RPOP a 2; EXEC'],
  ])('after %s, %s is propagated as %s', async (before, request, told) => {
    const { rig, ask } = start();
    const log = new Recorder();
    rig.server.propagation.feed(log, true);
    await ask(before);
    log.taken();
    await ask(request);
    expect(log.taken().join('; ')).toBe(told);
  });

  test.each([
    'RPUSH a 2',
    'LINSERT a AFTER 1 2',
    'LMOVE c a RIGHT RIGHT',
    'LMOVEM c a RIGHT RIGHT',
    'SORT c STORE a',
  ])('BLMOVEM waits until %s makes the list long enough', async (request) => {
    const { rig, ask } = start();
    const waiting = rig.connect();
    await rig.ask(waiting, 'BLMOVEM a b LEFT RIGHT 0 EXACTLY 2 BULK');
    await ask('RPUSH a 1; RPUSH c 1 2');
    expect(waiting.taken()).toBe('');
    await ask(request);
    expect(waiting.taken()).toBe('*2 $1 1 $1 2');
  });

  test('fieldsets belong to one connection, and have a limit', async () => {
    const server = await opened.server();
    const client = await opened.client(server);
    const prepare = async (name: string) =>
      showReply(await client.send('HIMPORT', 'PREPARE', name, Buffer.alloc(2 ** 23)));
    expect(await prepare('a')).toBe('+OK');
    expect(await say(await opened.client(server), 'HIMPORT SET h a 1')).toMatch(/no such/);
    expect(await prepare('b')).toMatch(/may take 16777216 bytes/);
    await say(client, 'HIMPORT DISCARD a');
    expect(await prepare('b')).toBe('+OK');
  });

  test('a polygon of any size finds each member in it once', async () => {
    const { ask } = start();
    const random = seeded(1);
    const place = () => [random(3_600_000) / 1e4 - 180, random(1_700_000) / 1e4 - 85];
    const places = Array.from({ length: 300 }, place);
    await ask(`GEOADD g ${places.flatMap((each, i) => [...each, i]).join(' ')}`);
    for (let round = 0; round < 100; round++) {
      const [a, b, c, d] = [...place(), ...place()];
      const inside = places.filter(([x, y]) => (x - a) * (x - c) < 0 && (y - b) * (y - d) < 0);
      const found = await ask(`GEOSEARCH g BYPOLYGON 4 ${[a, b, c, b, c, d, a, d].join(' ')}`);
      expect(found.split(' ')[0]).toBe(`*${inside.length}`);
    }
  });

  const listen = async (letters: string) => {
    const { rig, ask } = start();
    const listener = rig.connect();
    await rig.ask(listener, `CONFIG SET notify-keyspace-events ${letters}`, 'PSUBSCRIBE __*');
    const eventsOf = async (lines: string) => {
      await ask(lines);
      return listener
        .takenLines()
        .filter((_, i) => i % 9 === 6 || i % 9 === 8)
        .join(' ');
    };
    return { rig, eventsOf };
  };

  test('replacing a value publishes overwritten, and type_changed if the type differs', async () => {
    const { eventsOf } = await listen('Koc');
    const overwritten = '__keyspace@0__:k overwritten';
    expect(await eventsOf('SET k 1; INCR k; SADD s 1; RPUSH l 1')).toBe('');
    expect(await eventsOf('SET k 2')).toBe(overwritten);
    for (const line of ['SUNIONSTORE k s', 'COPY l k REPLACE', 'RENAME s k', 'MSET k 1']) {
      expect(await eventsOf(line)).toBe(`${overwritten} __keyspace@0__:k type_changed`);
    }
  });

  test('events of hashes name their fields', async () => {
    const { rig, eventsOf } = await listen('hSTIV');
    expect((await eventsOf('HSET k f 1 gg 2')).split(' __')).toEqual([
      '__subkeyspace@0__:k hset|1:f,2:gg',
      'subkeyevent@0__:hset 1:k|1:f,2:gg',
      'subkeyspaceitem@0__:k\nf hset',
      'subkeyspaceitem@0__:k\ngg hset',
      'subkeyspaceevent@0__:hset|k 1:f,2:gg',
    ]);
    await eventsOf('CONFIG SET notify-keyspace-events hS');
    expect(await eventsOf('HDEL k x gg')).toBe('__subkeyspace@0__:k hdel|2:gg');
    expect(await eventsOf('HPEXPIRE k 5 FIELDS 2 f x')).toBe('__subkeyspace@0__:k hexpire|1:f');
    await rig.advance(10);
    expect(await eventsOf('HGET k f')).toBe('__subkeyspace@0__:k hexpired|1:f');
  });
});
