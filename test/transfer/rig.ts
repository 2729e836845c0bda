/** Sample keys of every type, and the servers between which the tests export and import them. */
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect } from 'vitest';
import type { CreateServerOptions } from '../../src/index.js';
import { type Argument, Link } from '../../src/server/network/link.js';
import { splitArgs } from '../../src/text/quote.js';
import { type ExportOptions, exportKeys } from '../../src/transfer/export-keys.js';
import { importKeys } from '../../src/transfer/import-keys.js';
import type { Source } from '../../src/transfer/sources.js';
import type { Opened } from '../support/opened.js';
import { type Successor, startSuccessor } from '../support/redis-8-valkey.js';

const YEAR_MS = 365 * 86_400_000;
const MANY = Array.from({ length: 2400 }, (_, i) => i).join(' ');
const EVEN = Array.from({ length: 1100 }, (_, i) => 2 * i).join(' ');

/** Commands that write keys, and after `?` those that read them back. */
export const CLASSIC = [
  ...['SET "\\xff\\x00\\n\\"# " "\\xfe\\r\\n\\\\"', '? GET "\\xff\\x00\\n\\"# "'],
  ...['SET "" ""', '? GET ""', 'SET timed v EX 3600', '? GET timed', '? PTTL ""'],
  ...[`RPUSH list ${MANY}`, '? LRANGE list 0 -1', 'SADD set b a', '? SORT set ALPHA'],
  ...['ZADD zset 0.5 a inf b', '? ZRANGE zset 0 -1 WITHSCORES', 'HSET h f v', '? HGETALL h'],
  ...['PFADD hll a b', '? PFCOUNT hll', 'XADD s 1-1 f v', 'XADD s 2-1 f w', 'XGROUP CREATE s g 0'],
  ...['XREADGROUP GROUP g c COUNT 1 STREAMS s >', '? XRANGE s - +', '? XPENDING s g'],
];
export const FIELD_TTLS = [
  ...['HSET small a 1 "\\xff" ""', 'HEXPIRE small 3600 FIELDS 1 "\\xff"'],
  ...['? HMGET small a "\\xff"', '? HTTL small FIELDS 1 a'],
  ...[`HSET big ${MANY}`, `HEXPIRE big 3600 FIELDS 1100 ${EVEN}`, `? HMGET big ${MANY}`],
];
export const REDIS_8 = [
  'ARSET array 7 x',
  '? ARGET array 7',
  'VADD v VALUES 2 1 0 e',
  '? VEMB v e',
];
export const RESPD = [
  ...['JSON.SET j $ [1,null]', '? JSON.GET j', 'TS.ADD ts 1 2 LABELS a b', '? TS.MGET FILTER a=b'],
  ...['BF.ADD bf a', '? BF.EXISTS bf a', 'CF.ADD cf a', '? CF.COUNT cf a'],
  ...['CMS.INITBYDIM cms 9 2', 'CMS.INCRBY cms a 3', '? CMS.QUERY cms a'],
  ...['TOPK.RESERVE top 2', 'TOPK.ADD top a', '? TOPK.LIST top', 'FT.SUGADD sug abc 1'],
  ...['? FT.SUGGET sug a', 'TDIGEST.CREATE td', 'TDIGEST.ADD td 1 5', '? TDIGEST.MAX td'],
  ...['SADD few a b', 'SEXPIRE few 60 MEMBERS 1 a', '? SPTTL few MEMBERS 2 a b'],
  ...[`SADD lots ${MANY}`, `SEXPIRE lots 60 MEMBERS 1100 ${EVEN}`],
  ...[`? SPTTL lots MEMBERS 2400 ${MANY}`, `? HPTTL big FIELDS 2400 ${MANY}`, '? PTTL timed'],
];

export function transferRig(opened: Opened) {
  async function peerAt({ port }: { port: number }, lines: readonly string[]) {
    const link = opened.keep(new Link(connect(port, '127.0.0.1').setNoDelay()));
    const ask = (line: string) => link.command(...splitArgs(line)!);
    for (const line of lines) if (!line.startsWith('?')) await ask(line);
    const read = (all: readonly string[]) =>
      Promise.all(
        ['? DBSIZE', ...all].flatMap((line) => (line[0] === '?' ? ask(line.slice(1)) : [])),
      );
    return { address: '', command: (...args: Argument[]) => link.command(...args), ask, read };
  }

  const respd = async (lines: readonly string[] = [], options: CreateServerOptions = {}) =>
    peerAt(await opened.server({ clock: 'manual', debugArena: false, ...options }), lines);
  const real = async (name: Successor, lines: readonly string[] = []) =>
    peerAt(await startSuccessor(opened, name), lines);
  const exported = (source: Source, options?: ExportOptions) =>
    buffer(exportKeys([source], options));
  const imported = (file: Buffer, target: Source, replaces = false) =>
    importKeys(Readable.from([file]), () => target, { replaces });

  function seededNextYear(file: Buffer) {
    const dataFile = join(opened.folder(), 'keys.redis');
    writeFileSync(dataFile, file);
    return respd([], { dataFile, startMs: Date.now() + YEAR_MS });
  }

  async function expectRoundTrip(name: Successor, lines: readonly string[]) {
    const [other, target] = [await real(name, lines), await respd()];
    const expected = await other.read(lines);
    const file = await exported(other);
    await imported(file, target);
    await other.ask('FLUSHALL');
    expect((await imported(await exported(target), other)).failures).toEqual([]);
    for (const copy of [target, other, await seededNextYear(file)]) {
      expect(await copy.read(lines)).toEqual(expected);
      expect(await copy.ask('TTL timed')).toBeCloseTo(3600, -3);
      if (lines !== CLASSIC)
        expect(Number(await copy.ask('HTTL big FIELDS 1 2198'))).toBeCloseTo(3600, -3);
    }
  }

  return { expectRoundTrip, exported, imported, real, respd, seededNextYear };
}
