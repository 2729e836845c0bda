/** An update replaces only what has changed, and leaves the index as a fresh build of it would be. */
import { afterEach, expect, test, vi } from 'vitest';
import { NumericField, TagField, TextField } from '../../../src/modules/search/indexing/fields.js';
import { VectorField } from '../../../src/modules/search/indexing/vector-field.js';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();
afterEach(() => vi.restoreAllMocks());

type Value = string | number | number[] | string[];
const VECTOR = 'v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
const blob = (numbers: number[]) => Buffer.from(Float32Array.from(numbers).buffer);

async function start(on: string) {
  const server = await opened.server({ clock: 'manual', 'enable-debug-command': 'yes' });
  const run = (line: string, ...more: (string | number | Buffer)[]) =>
    server.call(...(line.split(' ') as [string]), ...more) as string[];
  const path = (name: string) => (on === 'JSON' ? `$.${name}` : name);
  const schema = (fields: string[]) =>
    fields.map((field) => `${path(field[0])} AS ${field}`).join(' ');
  const set = (key: string, name: string, value: Value) => {
    if (on === 'HASH')
      return run(`HSET ${key} ${name}`, name === 'v' ? blob(value as number[]) : String(value));
    run(`JSON.SET ${key} $ {} NX`);
    return run(`JSON.SET ${key} $.${name}`, JSON.stringify(value));
  };
  return { server, run, path, schema, set };
}

const TEXTS = [
  '',
  'red fox',
  'running katzen',
  'the red fox is running far',
  'the red fox is running fat',
  ['red', 'fox'],
];
const VALUES: Record<string, Value[]> = {
  t: TEXTS,
  u: TEXTS,
  w: TEXTS,
  x: TEXTS,
  g: ['', 'aa', ['aa', 'ab', 'aa'], 'a tag that needs a digest', []],
  h: ['aa', 'ab'],
  n: [1, 2, 3, 4, 5, 'invalid'],
  p: ['1,1', '50,50'],
  s: ['POINT(1 1)', 'POINT(9 9)'],
  v: [[0], [1], [2], [3], [1, 2]],
  language: ['german', 'english'],
  score: [0.2, 0.7],
  payload: ['one', 'two'],
  hidden: [0, 0, 0, 1],
};
const QUERIES = [
  ...[
    '*',
    'run',
    'katz',
    '"red fox"',
    '"fox red"',
    '@u:far',
    'fa*',
    '@t:""',
    'wolf',
    '@g:{aa}',
    '@g:{a\\ t*}',
  ],
  ...[
    'ismissing(@g)',
    'ismissing(@t)',
    '@n:[2 4]',
    '@p:[1 1 9 km]',
    '@s:[WITHIN $s]',
    '@v:[VECTOR_RANGE 1 $q]',
  ],
];

test.each(['HASH', 'JSON'])('after random writes, an index on %s equals a new one', async (on) => {
  const { server, run, path, schema, set } = await start(on);
  const below = seeded(Number(process.env.TEST_SEED ?? 1));
  const pick = <T>(all: T[]) => all[below(all.length)];
  const fields = [
    't TEXT INDEXEMPTY INDEXMISSING',
    'g TAG INDEXMISSING',
    'u TEXT WEIGHT 2 SORTABLE',
    'x TEXT SORTABLE NOINDEX',
    'n NUMERIC',
    'p GEO',
    's GEOSHAPE FLAT',
    VECTOR,
  ];
  const queries = [...QUERIES];
  const create = (name: string) => {
    const special = ['language', 'score', 'payload']
      .map((each) => `${each}_FIELD ${path(each)}`)
      .join(' ');
    run(`FT.CREATE ${name} ON ${on} FILTER !(@hidden==1) ${special} SCHEMA ${schema(fields)}`);
    run(`FT.SYNUPDATE ${name} group fox wolf`);
  };
  const contentOf = (name: string) => {
    const found = queries.map((query, i) => {
      const options = `NOCONTENT WITHSCORES WITHPAYLOADS WITHSORTKEYS SORTBY ${'uxn'[i % 3]} SCORER ${i % 2 ? 'TFIDF' : 'BM25STD'} DIALECT 2 PARAMS 4`;
      const [total, ...rows] = run(
        `FT.SEARCH ${name}`,
        query,
        ...options.split(' '),
        'q',
        blob([0]),
        's',
        'POLYGON((0 0,0 5,5 5,5 0,0 0))',
      );
      return [query, Array.from({ length: Number(total) }, () => rows.splice(0, 4).join()).sort()];
    });
    const info = run(`FT.INFO ${name}`);
    return [
      found,
      ['num_docs', 'num_terms', 'num_records'].map((each) => info[info.indexOf(each) + 1]),
    ];
  };
  const others: ((key: string, name: string) => unknown)[] = [
    (key, name) => run(`${on === 'JSON' ? 'JSON.DEL' : 'HDEL'} ${key} ${path(name)}`),
    (key, name) => on === 'HASH' && run(`HPEXPIRE ${key} 15 FIELDS 1 ${name}`),
    (key) => run(`PEXPIRE ${key} ${pick([5, 25, 9000])}`),
    (key) => run(`PERSIST ${key}`),
    (key) => run(`COPY ${key} e${below(4)} REPLACE`),
    (key) => run(pick([`RENAME ${key} e${below(4)}`, `DEL ${key}`, `COPY e0 ${key} REPLACE`])),
    (key) =>
      run('EVAL', "redis.call('RESTORE', 'e1', 0, redis.call('DUMP', KEYS[1]), 'REPLACE')", 1, key),
  ];
  run('DEBUG SET-ACTIVE-EXPIRE 0');
  create('kept');
  for (let round = 0; round < 24; round++) {
    for (let i = 0; i < 30; i++) {
      const [key, name] = [`d${below(5)}`, pick(Object.keys(VALUES))];
      if (below(4) === 0 && run(`EXISTS ${key}`)) pick(others)(key, name);
      else set(key, name, pick(VALUES[name]));
      if (below(2) === 0) run('FT.SEARCH kept * LIMIT 0 0');
    }
    if (round === 12) {
      fields.push('w TEXT', 'h TAG INDEXMISSING');
      queries.push('@w:red', '@h:{aa}', 'ismissing(@h)');
      run(`FT.ALTER kept SCHEMA ADD ${schema(fields.slice(-2))}`);
    }
    server.advance(10);
    create('fresh');
    expect(contentOf('kept'), `round ${round}`).toEqual(contentOf('fresh'));
    run('FT.DROPINDEX fresh');
  }
});

test.each(['HASH', 'JSON'])(
  'a write to %s parses and reorders only if it changes an indexed value',
  async (on) => {
    const { run, schema, set } = await start(on);
    run(`FT.CREATE idx ON ${on} SCHEMA ${schema(['t TEXT', 'g TAG', 'n NUMERIC', VECTOR])}`);
    const put = (key: string) => {
      for (const [name, value] of Object.entries({ t: TEXTS[3], g: 'x', n: 1, v: [1] }))
        set(key, name, value);
    };
    const spies = [TextField, TagField, NumericField, VectorField].map(({ prototype }) =>
      vi.spyOn(prototype, 'parse'),
    );
    /** The order of the keys, and how often each field has been parsed. */
    const after = (write: () => unknown) => {
      vi.clearAllMocks();
      write();
      const [, ...keys] = run('FT.SEARCH idx @n:[0,9] NOCONTENT');
      return `${keys.join('')} ${spies.map(({ mock }) => mock.calls.length).join('')}`;
    };
    expect(after(() => [put('a'), put('b'), run('EXPIRE a 50')])).toBe('ab 2222');
    expect(after(() => run('EXPIRE a 100'))).toBe('ab 0000');
    expect(after(() => run('PERSIST a'))).toBe('ab 0000');
    expect(after(() => set('a', 'other', 1))).toBe('ab 0000');
    expect(after(() => put('a'))).toBe('ab 0000');
    expect(after(() => set('a', 'n', 2))).toBe('ba 0010');
    expect(after(() => set('b', 'g', 'y'))).toBe('ab 0100');
    expect(after(() => set('a', 'v', [2]))).toBe('ba 0001');
    expect(after(() => set('b', 't', TEXTS[4]))).toBe('ab 1000');
    expect(after(() => [put('a'), put('b')])).toBe('ab 1111');
    expect(after(() => [run('DEL a'), put('a')])).toBe('ba 0000');
    expect(after(() => [run('CONFIG SET search-min-stem-len 9'), put('b')])).toBe('ab 1000');
  },
);

test('writes during the initial scan keep their order, and EXPIRE indexes a skipped field', async () => {
  const { run } = await start('HASH');
  run('SET other 1');
  run('FT.CREATE idx SCHEMA n NUMERIC');
  for (const key of 'abcdefgh') run(`HSET ${key} n 1 g x`);
  expect(run('FT.SEARCH idx * NOCONTENT').join('')).toBe('8abcdefgh');
  run('FT.ALTER idx SKIPINITIALSCAN SCHEMA ADD g TAG');
  run('EXPIRE c 100');
  expect(run('FT.SEARCH idx @g:{x} NOCONTENT')).toEqual([1, 'c']);
});
