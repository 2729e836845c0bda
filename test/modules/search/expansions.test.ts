/** Patterns that match many terms, and queries whose terms change while they run. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

async function start(schema: string, options = {}) {
  const server = await opened.server(options);
  const run = (line: string, ...more: (string | number)[]) =>
    server.call(...(line.split(' ') as [string]), ...more) as string[];
  const search = (query: string, more = 'LIMIT 0 0') =>
    run('FT.SEARCH idx', query, 'NOCONTENT', 'DIALECT', 2, ...more.split(' '));
  run(`FT.CREATE idx SCHEMA ${schema}`);
  return { server, run, search };
}

test('? matches one character of a term or tag', async () => {
  const { run, search } = await start('t TEXT t AS g TAG');
  for (const word of ['cafe', 'café', 'caf日', 'caf😀', 'cafés', 'éa', 'èa'])
    run(`HSET ${word} t ${word}`);
  for (const [pattern, keys] of Object.entries({
    'caf?': ['cafe', 'café', 'caf日', 'caf😀'],
    'caf??': ['cafés'],
    '*É?': ['cafés', 'éa'],
    '?a': ['éa', 'èa'],
  })) {
    for (const query of [`w'${pattern}'`, `@g:{w'${pattern}'}`])
      expect(search(query, 'LIMIT 0 9').slice(1).sort(), query).toEqual(keys.sort());
  }
});

test('a pattern uses all of its terms, for matches, scores, positions and highlights', async () => {
  const { run, search } = await start('t TEXT u TEXT g TAG');
  for (let i = 0; i < 300; i++)
    run(`HSET d${i} g tag${i} ${i % 3 ? 't' : 'u'}`, `word${i} ${i % 2 ? 'far ' : ''}end`);
  run('HSET best t', 'word7 wordy wordy');
  const counts = ['word*', '@u:word*', '-word*', '@g:{tag*}', '(word* end)=>{$slop:0}'];
  expect(counts.flatMap((query) => search(query))).toEqual([301, 100, 0, 300, 150]);
  const top = (query: string) => search(query, 'WITHSCORES LIMIT 0 1').slice(1);
  expect(top('word*')).toEqual(top('wordy*'));
  expect(run('FT.SEARCH idx', 'word* @g:{tag98}', 'HIGHLIGHT', 'RETURN', 1, 't')[2]).toEqual([
    't',
    '<b>word98</b> end',
  ]);
});

test('a query that reaches search-max-prefix-expansions is counted and logged', async () => {
  const logged: string[] = [];
  const log = { warn: (line: string) => logged.push(line) };
  const { run, search } = await start('t TEXT', { log, 'search-max-prefix-expansions': 2 });
  for (const word of ['aba', 'abb', 'abba']) run(`HSET ${word} t ${word}`);
  expect([search('abb*'), search('ab*')]).toEqual([[2], [2]]);
  expect(run('INFO modules')).toMatch(/query_warnings_max_prefix_expansions:1\D/);
  expect(logged.join()).toContain('index "idx" used only the first 2 terms of a pattern');
});

test('a document that matches before and after a write is found by a query that spans it', async () => {
  const { server, run, search } = await start(
    't TEXT g TAG n NUMERIC v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2',
  );
  const count = 2000;
  for (let i = 0; i < count; i++) run(`HSET d${i} g tag n 0 v aa t`, 'runner walk old');
  search('*');
  const [reader, writer] = [opened.redis(server, { protocol: 2 }), opened.redis(server)];
  const conditions = [
    'run* walk @g:{ta*} -(-%runner%)',
    '(old | @n:[1 1]) (old | @v:[VECTOR_RANGE 0 $v])',
    '~@n:[0 inf] '.repeat(200),
  ];
  const options = 'TIMEOUT 0 LIMIT 0 0 PARAMS 2 v bb DIALECT 2'.split(' ');
  let isDone = false;
  const reply = reader.call('FT.SEARCH', 'idx', conditions.join(' '), ...options).finally(() => {
    isDone = true;
  });
  let writes = 0;
  for (; !isDone; writes++) {
    const key = `d${count - 1 - (writes % count)}`;
    await writer.hset(
      key,
      't',
      `runner${writes % 10} walking`,
      'g',
      `tag${writes}`,
      'n',
      1,
      'v',
      'bb',
    );
  }
  expect(await reply).toEqual([count]);
  expect(writes).toBeGreaterThan(1);
});

test('FT.SPELLCHECK takes corrections from the fields that the query names', async () => {
  const { run } = await start('t TEXT u TEXT');
  run('HSET d t cart u card');
  const corrections = (query: string) =>
    (run('FT.SPELLCHECK idx', query)[0][2] as unknown as string[][]).map(([, word]) => word);
  expect(corrections('@t:carx')).toEqual(['cart']);
  expect(corrections('@u:(carx)')).toEqual(['card']);
  for (const query of ['carx', '@t|u:carx', '(@t:carx) (@u:carx)'])
    expect(corrections(query)).toEqual(['card', 'cart']);
});

test('tag_overhead_sz_mb grows and shrinks with the distinct tags', async () => {
  const { run } = await start('g TAG');
  const bytesAfter = (write: string) => {
    run(write);
    const info = run('FT.INFO idx');
    return Math.round(Number(info[info.indexOf('tag_overhead_sz_mb') + 1]) * 2 ** 20);
  };
  const one = bytesAfter('HSET a g red');
  expect(one).toBeGreaterThan(0);
  expect(bytesAfter('HSET b g red,tan')).toBe(2 * one);
  expect(bytesAfter('DEL a b')).toBe(0);
});
