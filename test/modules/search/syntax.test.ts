/** Quotes, escapes and affixes in queries, malformed queries, and text in other scripts. */
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { createServer } from '../../../src/index.js';
import { wordsOf } from '../../../src/modules/search/text/words.js';
import { seeded } from '../../support/seeded.js';

const server = await createServer();
afterAll(() => server.close());
beforeEach(() => void server.call('FLUSHALL'));

const run = (line: string, ...more: string[]) => {
  const [name, ...args] = line.split(' ');
  return server.call(name, ...args, ...more);
};

/** Creates `idx` with a field `f`, and one hash for each value, whose key is the value. */
function index(definition: string, values: string[]): void {
  run(`FT.CREATE idx ${definition}`);
  for (const value of values) server.call('HSET', value, 'f', value);
}

function found(query: string, params: Record<string, string> = {}, dialect = '2'): string[] {
  const pairs = Object.entries(params).flat();
  const options = pairs.length > 0 ? ['PARAMS', String(pairs.length), ...pairs] : [];
  const reply = run('FT.SEARCH idx', query, 'NOCONTENT', 'DIALECT', dialect, ...options);
  return (reply as string[]).slice(1).sort();
}

describe('tags', () => {
  const tags = ['ab-12', 'cd-12', '*star', 'a star', 'star*', 'C:\\dir', '$a', "o'neil", 'x "y"'];
  beforeEach(() => index('SCHEMA f TAG', tags));

  test.each([
    ['*"-12"', ['ab-12', 'cd-12']],
    ['*"b-1"*', ['ab-12']],
    ["'ab-'*", ['ab-12']],
    ['*\\-12', ['ab-12', 'cd-12']],
    ['ab-12', ['ab-12']],
    ['"*star"', ['*star']],
    ['"*sta"*', ['*star']],
    ['"star*"', ['star*']],
    ['*"ar*"', ['star*']],
    ['"C:\\dir"', ['C:\\dir']],
    ['C\\:\\\\dir', ['C:\\dir']],
    ['"$a"', ['$a']],
    ['*"$a"*', ['$a']],
    ['"x \\"y\\""', ['x "y"']],
    ["o'neil | a   star ", ['a star', "o'neil"]],
    ['a\\ *', ['a star']],
    ['$a $b', ['a star']],
    ['a $b', ['a star']],
    ['$escaped', ['ab-12']],
    ['$path', ['C:\\dir']],
    ['$starred', ['star*']],
    ['$empty | $starred*', ['star*']],
  ])('@f:{%s}', (tag, keys) => {
    const params = { a: 'A', b: 'star', escaped: 'ab\\-12', path: 'C:\\dir', starred: 'star*' };
    expect(found(`@f:{${tag}}`, { ...params, empty: '' })).toEqual(keys);
  });

  test('any string is found when it is quoted, escaped or passed as a parameter', () => {
    const below = seeded(1);
    const characters = [...'ab1é*?[]{}|$"\'\\-@%w '];
    run('FT.CREATE any PREFIX 1 k SCHEMA f TAG');
    for (let round = 0; round < 200; round++) {
      const middle = Array.from(
        { length: 2 + below(5) },
        () => characters[below(characters.length)],
      );
      run('HSET k f', `<${middle.join('')}>`);
      const escaped = middle.join('').replace(/[^\wé]/g, '\\$&');
      const quoted = middle.join('').replace(/["\\]/g, '\\$&');
      for (const tag of [
        `\\<${escaped}\\>`,
        `*${escaped}*`,
        `"<${quoted}"*`,
        `*"${quoted}>"`,
        '*$p*',
      ])
        expect(
          run(
            'FT.SEARCH any',
            `@f:{${tag}}`,
            'NOCONTENT',
            'DIALECT',
            '2',
            'PARAMS',
            '2',
            'p',
            escaped,
          ),
          tag,
        ).toEqual([1, 'k']);
    }
  });
});

describe('text', () => {
  beforeEach(() =>
    index('SCHEMA f TEXT INDEXEMPTY g TEXT t TAG n NUMERIC', ['red wine', 'red\\-hot', 'ox', '']),
  );

  test.each([
    ['"red-h"*', ['red\\-hot']],
    ['*"-hot"', ['red\\-hot']],
    ['"wi*"', []],
    ['$p', ['red\\-hot']],
    ['red\\wine', ['red wine']],
    ['red,\x01.wine', ['red wine']],
    ['w"w?ne"', ['red wine']],
    ['%"wime"%', ['red wine']],
    ['%%""%%', ['', 'ox']],
  ])('%j', (query, keys) => expect(found(query, { p: 'RED\\-hot' })).toEqual(keys));

  test.each([
    ...['*', '**', 'a*b', 'a* b', 'ab *', '* ab', '"a"b', 'a"b', '"a', "*w'a?'", "w'a*", "w'a'*"]
      .concat(['-a', '~a', '%a%', '(a|b)', 'user:$p', 'a\\b', 'a|', ''])
      .map((tag) => `@t:{${tag}}`),
    ...[
      'red**',
      'red.*',
      '**',
      '%red*%',
      '%*red%',
      "w'red*",
      '@f:*',
      '@f:(@g:red)',
      '@n:[(1]',
      'red\\',
    ],
  ])('%s is a syntax error', (query) => {
    expect(() => found(query, { p: '1' })).toThrow(/^Syntax error at offset/);
  });

  test('a range needs two bounds in dialect 1, and a parameter must be a number', () => {
    expect(() => found('@n:[1]', {}, '1')).toThrow('Syntax error');
    expect(() => found('@n:[0 $p]', { p: '' })).toThrow(
      'Invalid numeric value () for parameter `p`',
    );
  });

  test('FT.EXPLAIN shows affixes and expansions', () => {
    expect(run('FT.EXPLAINCLI idx', '@f:(wines *"a-b") @t:{ab*}', 'DIALECT', '2')).toEqual([
      'INTERSECT {',
      '  @f:INTERSECT {',
      '    @f:UNION {',
      '      @f:wines',
      '      @f:+wine(expanded)',
      '      @f:wine(expanded)',
      '    }',
      '    @f:SUFFIX{*a-b}',
      '  }',
      '  TAG:@t {',
      '    PREFIX{ab*}',
      '  }',
      '}',
      '',
    ]);
  });

  test('HIGHLIGHT marks an empty value, and rejects an unknown field', () => {
    expect(run('FT.SEARCH idx @f:"" HIGHLIGHT DIALECT 2')).toEqual([1, '', ['f', '<b></b>']]);
    expect(() => run('FT.SEARCH idx red HIGHLIGHT FIELDS 1 x')).toThrow('No such property `x`');
  });

  test('a random query gives a result or an error reply, never an internal error', () => {
    const below = seeded(2);
    const pieces = [...'()[]{}|*%"\'\\-~:;$ é', 'red', 'w', '1', '$p', '@f:', '@t:{', '@n', '=>'];
    let results = 0;
    for (let round = 0; round < 3000; round++) {
      const query = Array.from({ length: 1 + below(7) }, () => pieces[below(pieces.length)]).join(
        '',
      );
      try {
        found(query, { p: 'a\\' }, String(1 + (round % 2)));
        results++;
      } catch (error) {
        expect(String(error), query).toMatch(
          /Syntax error|No such param|Expected a|Unknown field|INDEXEMPTY/,
        );
      }
    }
    expect(results).toBeGreaterThan(100);
  });
});

test('the empty string without INDEXEMPTY is an error only in a named field', () => {
  index('SCHEMA f TEXT', ['']);
  expect(found('""')).toEqual([]);
  expect(() => found('@f:""')).toThrow('INDEXEMPTY');
});

test('the center of a GEO query can be nearer to the pole than any point', () => {
  index('SCHEMA f GEO', ['10,85']);
  expect(found('@f:[10 86 200 km]')).toEqual(['10,85']);
});

test('a schema can write $.name as $name', () => {
  run('FT.CREATE idx ON JSON SCHEMA $name AS f TAG');
  run('JSON.SET k $ {"name":"x"}');
  expect(found('@f:{x}')).toEqual(['k']);
});

describe('case folding', () => {
  const words = ['ΚΟΣΜΟΣ', 'κοσμος'];

  test.each(['ΚΟΣ*', 'κος*', '*ΜΟΣ', '*ΟΣΜ*', "w'ΚΟΣ*Σ'", 'κοσμοσ'])('%s', (term) => {
    index('SCHEMA f TEXT NOSTEM f AS t TAG', words);
    expect([found(term), found(`@t:{${term}}`)]).toEqual([words, words]);
  });

  test('fuzzy terms, stems, synonyms and stop words', () => {
    index('LANGUAGE greek STOPWORDS 1 της SCHEMA f TEXT', words);
    run('FT.SYNUPDATE idx g ΛΑΟΣ κοσμοσ');
    for (const query of ['%ΚΟΣΜΟΣΑ%', 'κοσμου', 'λαος', 'ΤΗΣ κοσμος'])
      expect(found(query), query).toEqual(words);
  });

  test('replies keep the final sigma', () => {
    index('SCHEMA f TEXT f AS t TAG SORTABLE', ['ΚΟΣΜΟΣ']);
    expect(run('FT.TAGVALS idx t')).toEqual(['κοσμος']);
    expect(run('FT.SPELLCHECK idx ΚΟΣΜΑΣ')).toEqual([['TERM', 'κοσμας', [['1', 'κοσμος']]]]);
    expect(run('FT.AGGREGATE idx * APPLY lower(upper(@t)) AS t')).toEqual([1, ['t', 'κοσμος']]);
  });

  test('suggestions and dictionaries', () => {
    for (const text of ['ΚΟΣΜΟΣ', 'Straße', 'İzmir']) run(`FT.SUGADD s ${text} 1`);
    expect(['ΚΟΣ', 'STRASS', 'iz'].map((prefix) => run(`FT.SUGGET s ${prefix}`))).toEqual([
      ['ΚΟΣΜΟΣ'],
      ['Straße'],
      ['İzmir'],
    ]);
    index('SCHEMA f TEXT', []);
    run('FT.DICTADD a Paris');
    run('FT.DICTADD b parks');
    expect(run('FT.SPELLCHECK idx $w TERMS INCLUDE a b PARAMS 2 w pars DIALECT 2')).toEqual([
      [
        'TERM',
        'pars',
        [
          ['0', 'Paris'],
          ['0', 'parks'],
        ],
      ],
    ]);
  });
});

describe('Chinese', () => {
  const [school, product] = ['我们今天在北京学习，明天回家。', 'Redis支持同义词和数据'];

  test.each([
    ['北京', [school]],
    ['明天北京', [school]],
    ['"北京学习"', [school]],
    ['"学习北京"', []],
    ['北京。', [school]],
    ['redis', [product]],
    ['REDIS数据', [product]],
    ['近义词', [product]],
    ['上海', []],
  ])('%s', (query, keys) => {
    index('LANGUAGE chinese SCHEMA f TEXT', [school, product]);
    run('FT.SYNUPDATE idx g 同义词 近义词');
    expect(found(query)).toEqual(keys);
  });

  test("HIGHLIGHT uses the document's language", () => {
    run('FT.CREATE idx LANGUAGE_FIELD language SCHEMA f TEXT');
    run(`HSET k language chinese f ${school}`);
    expect(run('FT.SEARCH idx 明天 HIGHLIGHT')).toEqual([
      1,
      'k',
      ['f', '我们今天在北京学习，<b>明天</b>回家。'],
    ]);
  });

  test('escapes and invalid UTF-8 stay in one word', () => {
    const text = `${Buffer.from('a\\-b北京').toString('latin1')} \xff\xfe`;
    expect([...wordsOf(text, 'chinese')].map(({ start, end }) => [start, end])).toEqual([
      [0, 4],
      [4, 10],
      [11, 13],
    ]);
  });
});
