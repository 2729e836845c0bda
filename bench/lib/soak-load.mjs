/**
 * The commands of the soak test, each with a check of its reply.
 *
 * Any key may have been evicted, so there is no model of the keyspace. Instead each value verifies
 * itself: `key|start|length|` is followed by that part of a fixed random text, and a sample of a
 * time series follows from its key and time.
 */
import { logNormalSize, seeded, seededBytes } from './seeded.mjs';

const MAX_VALUE_BYTES = 2 ** 20;
const MAX_ELEMENTS = 1000;
const TAGS = 50;
const WORDS = 5000;

/** A TTL is either at most this, or too long to end during a run. */
export const SHORT_TTL_MS = 5000;
const LONG_TTL_MS = 365 * 86_400_000;
export const INDEX = 'docs ON HASH PREFIX 1 doc: SCHEMA title TEXT tag TAG n NUMERIC'.split(' ');

/** @typedef {(string | number)[]} Args */
/** @typedef {{ db: number, args: Args, check?: (reply: any) => boolean[] }} Request */
/** @typedef {{ medianBytes: number, elements: number, types: string[] }} Mix medians per write */
/**
 * @typedef {object} Type
 * @property {(key: string, values: string[], n: number) => Args[]} write `n` counts all elements
 * @property {string} read a command without its key
 * @property {(reply: any) => any[]} [values] extracts them from the reply
 * @property {string} [shrink]
 * @property {boolean} [isSingle] has one value
 */

/** @type {Record<string, Type>} */
const TYPES = {
  string: { write: (key, [value]) => [['SET', key, value]], read: 'MGET', isSingle: true },
  hash: {
    write: (key, values) => [['HSET', key, ...values.flatMap((value, i) => [`f${i}`, value])]],
    read: 'HVALS',
    shrink: 'HDEL f0 f2 f4 f6',
  },
  list: {
    write: (key, values) => [['RPUSH', key, ...values]],
    read: 'LRANGE 0 -1',
    shrink: 'LTRIM -2 -1',
  },
  set: { write: (key, values) => [['SADD', key, ...values]], read: 'SMEMBERS', shrink: 'SPOP 10' },
  zset: {
    write: (key, values) => [['ZADD', key, ...values.flatMap((value, i) => [i, value])]],
    read: 'ZRANGE 0 -1',
    shrink: 'ZREMRANGEBYRANK 2 -1',
  },
  stream: {
    write: (key, values) => values.map((value) => ['XADD', key, '*', 'f', value]),
    read: 'XRANGE - +',
    values: (entries) => entries.map((/** @type {string[][]} */ entry) => entry[1][1]),
    shrink: 'XTRIM MAXLEN 2',
  },
  json: {
    write: (key, values, n) => [['JSON.SET', key, '$', JSON.stringify({ n, values })]],
    read: 'JSON.GET',
    values: (text) => JSON.parse(text)?.values ?? [],
  },
  series: {
    write: (key, values, n) => values.map((_, i) => ['TS.ADD', key, n + i, sampleOf(key, n + i)]),
    read: 'TS.RANGE - +',
  },
  doc: {
    write(key, [value], n) {
      const title = `w${n % WORDS} w${n % 97} unique${n}`;
      return [['HSET', key, 'body', value, 'title', title, 'tag', tagOf(key), 'n', n]];
    },
    read: 'HMGET body',
    isSingle: true,
  },
};
export const ALL_TYPES = Object.keys(TYPES);

const idOf = (/** @type {string} */ key) => Number(key.split(':')[1]);
const tagOf = (/** @type {string} */ key) => `t${idOf(key) % TAGS}`;
/** @param {string} key @param {number} time */
const sampleOf = (key, time) => ((idOf(key) + time) * 7919) % 10_007;
/** @param {string} command @param {string} key */
const withKey = (command, key) => command.split(' ').toSpliced(1, 0, key);

export class SoakLoad {
  writtenBytes = 0;
  #random = seeded(4);
  #text = seededBytes(4 * MAX_VALUE_BYTES).toString('base64');
  #keys = Object.fromEntries(ALL_TYPES.map((name) => [name, 0]));
  #elements = 1;

  /**
   * Writes a new key, and sometimes reads, updates, shrinks or deletes an older one of any type.
   * @param {Mix} mix
   * @returns {Request[]}
   */
  next(mix) {
    const fresh = mix.types[this.#below(mix.types.length)];
    const requests = this.#write(fresh, this.#keys[fresh]++, mix);
    const name = ALL_TYPES[this.#below(ALL_TYPES.length)];
    const count = this.#keys[name];
    // Ages are skewed towards new keys, which are more likely to exist.
    const id = Math.floor(count * (1 - this.#random() ** 3));
    const { db, key } = locate(name, id);
    const { read, shrink = 'UNLINK', values = (reply) => reply } = TYPES[name];
    const check = (/** @type {any} */ reply) =>
      values(reply)
        .filter((/** @type {any} */ value) => value !== null)
        .map((/** @type {any} */ value) => this.#isIntact(key, value));
    const choice = this.#random();
    if (choice < 0.2) requests.push({ db, args: withKey(read, key), check });
    else if (choice < 0.25) requests.push(...this.#write(name, idOf(key), mix));
    else if (choice < 0.3) requests.push({ db, args: withKey(shrink, key) });
    else if (choice < 0.32) requests.push({ db, args: ['DEL', key] });
    return requests;
  }

  /** A search and an aggregation. @returns {Request[]} */
  queries() {
    const tag = `t${this.#below(TAGS)}`;
    const search = `FT.SEARCH docs @tag:{${tag}} SORTBY n DESC RETURN 1 body`;
    const groups = `FT.AGGREGATE docs w${this.#below(97)} GROUPBY 1 @tag REDUCE SUM 1 @n`;
    // A document that expires or is evicted during the query has no fields.
    const check = (/** @type {any[]} */ reply) =>
      reply.flatMap((key, i) =>
        i % 2 === 1 && reply[i + 1]?.length > 0
          ? [tagOf(key) === tag && this.#isIntact(key, reply[i + 1][1])]
          : [],
      );
    return [
      { db: 0, args: search.split(' '), check },
      { db: 0, args: groups.split(' ') },
    ];
  }

  /** @param {string} name @param {number} id @param {Mix} mix @returns {Request[]} */
  #write(name, id, { medianBytes, elements }) {
    const { db, key } = locate(name, id);
    const { write, isSingle } = TYPES[name];
    const bytes = logNormalSize(this.#random, medianBytes, MAX_VALUE_BYTES);
    const count = isSingle ? 1 : logNormalSize(this.#random, elements, MAX_ELEMENTS);
    const values = Array.from({ length: count }, () =>
      this.#value(key, this.#below(this.#text.length - bytes), Math.ceil(bytes / count)),
    );
    const commands = write(key, values, this.#elements);
    this.#elements += count;
    const choice = this.#random();
    const ttlMs = choice < 0.1 ? 1 + this.#below(SHORT_TTL_MS) : LONG_TTL_MS;
    if (choice < 0.4) commands.push(['PEXPIRE', key, ttlMs]);
    for (const args of commands) for (const arg of args) this.writtenBytes += `${arg}`.length;
    return commands.map((args) => ({ db, args }));
  }

  /** @param {string} key @param {number} start @param {number} length */
  #value(key, start, length) {
    return `${key}|${start}|${length}|${this.#text.slice(start, start + length)}`;
  }

  /** @param {string} key @param {string | [number, string]} value */
  #isIntact(key, value) {
    if (Array.isArray(value)) return Number(value[1]) === sampleOf(key, value[0]);
    const [, start, length] = value.split('|', 3);
    return value === this.#value(key, Number(start), Number(length));
  }

  /** @param {number} limit */
  #below(limit) {
    return Math.floor(this.#random() * limit);
  }
}

/** Only database 0 is indexed. @param {string} name @param {number} id */
function locate(name, id) {
  return { db: name === 'doc' ? 0 : id % 2, key: `${name}:${id}` };
}
