/** The modules under `emulate`. Valkey's replies are those that its modules' source gives, and valkey-glide expects. */
import { describe, expect, it } from 'vitest';
import { createCluster } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { say } from '../support/resp-client.js';
import { Visitor } from '../web/visitor.js';

const opened = new Opened();
const log = { warning() {} };
const VALKEY = 'valkey 9.1 modules';
const CREATE =
  'FT.CREATE i SCHEMA t TAG CASESENSITIVE n NUMERIC v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
/** In a cluster of two, the keys belong to different nodes. */
const HASHES = { a: ['t', 'x', 'n', '1', 'v', 'AAAA'], b: ['t', 'y', 'v', 'BBBB'] };
const KNN = 'FT.SEARCH i "*=>[KNN 1 @v $q]" PARAMS 2 q BBBB';
const REPLIES = {
  [KNN]: '[:1 b [__v_score 0 t y v BBBB]]',
  'FT.SEARCH i "@t:{x} @n:[1 2]" RETURN 3 n AS m': '[:1 a [m 1]]',
  'FT.SEARCH i @t:{y} NOCONTENT': '[:1 b]',
  'FT.SEARCH i @t:{x|y} LIMIT 0 0': '[:2]',
  'FT.AGGREGATE i @t:{x|y} LOAD 1 @t SORTBY 2 @t DESC LIMIT 0 1': '[:1 [t y]]',
  'FT._LIST': '[i]',
  'FT.INFO no': "-Index with name 'no' not found in database 0",
  'FT.DROPINDEX no': "-Index with name 'no' not found in database 0",
  [CREATE]: '-Index i in database 0 already exists.',
};
const DEFINITION = 'index_definition [key_type HASH prefixes [] default_score 1]';
const VECTOR =
  'type VECTOR index [capacity :10240 dimensions :1 distance_metric L2 size 2 data_type FLOAT32 ' +
  'algorithm [name HNSW m :16 ef_construction :200 ef_runtime :10]]';
const STATE =
  'hash_indexing_failures 0 backfill_in_progress 0 backfill_complete_percent 1.000000 ' +
  'mutation_queue_size 0 recent_mutations_queue_delay 0 sec state ready';

/** @returns a function that gives a reply without its quotes */
async function connect(node, protocol) {
  const client = await opened.client(node);
  await client.send('HELLO', protocol);
  return async (line) => (await say(client, line)).replaceAll('"', '');
}

async function start(emulate, protocol = 3) {
  const { server } = await opened.start({ emulate, log });
  for (const [key, fields] of Object.entries(HASHES)) server.call('HSET', key, ...fields);
  const ask = await connect(server, protocol);
  expect(await ask(CREATE)).toBe('+OK');
  return ask;
}

describe.each([2, 3])('Valkey in RESP%i', (protocol) => {
  it('answers queries with flat arrays, in dialect 2', async () => {
    const ask = await start(VALKEY, protocol);
    for (const [line, reply] of Object.entries(REPLIES)) expect(await ask(line)).toBe(reply);
  });

  it('does so in a cluster, whose web UI keeps its replies', async () => {
    const options = { emulate: VALKEY, log, masters: 2, replicas: 0, 'http-port': 'any' };
    const cluster = opened.keep(await createCluster(options));
    for (const [key, fields] of Object.entries(HASHES))
      cluster.masterOf(key).server.call('HSET', key, ...fields);
    const ask = await connect(cluster.nodes[0], protocol);
    await ask(CREATE);
    for (const [line, reply] of Object.entries(REPLIES)) expect(await ask(line)).toBe(reply);
    expect(await ask('FT.INFO i')).toContain('num_docs :1');
    const visitor = new Visitor(cluster.nodes[0].server.httpPort);
    expect((await visitor.ask('search-index?index=aQ')).json).toMatchObject({ documents: 2 });
  });

  it('has the FT.INFO of valkey-search 1.2', async () => {
    const ask = await start(VALKEY, protocol);
    expect(await ask('FT.INFO i')).toBe(
      `[index_name i ${DEFINITION} attributes [` +
        '[identifier n attribute n user_indexed_memory :1 type NUMERIC size 1] ' +
        '[identifier t attribute t user_indexed_memory :2 type TAG SEPARATOR , CASESENSITIVE 1 size 2] ' +
        `[identifier v attribute v user_indexed_memory :8 ${VECTOR}]] ` +
        `num_docs :2 num_records :5 total_term_occurrences :0 num_terms :0 ${STATE} language english]`,
    );
    await ask('FT.CREATE j STOPWORDS 1 x SCHEMA t TEXT NOSTEM');
    expect(await ask('FT.INFO j')).toMatch(
      /TEXT WITH_SUFFIX_TRIE 0 NO_STEM 1 WEIGHT 1].*num_terms :1.*stop_words \[x] with_offsets 1/,
    );
  });

  it('has the FT.INFO of valkey-search 1.0', async () => {
    const ask = await start('valkey 8.1 search', protocol);
    expect(await ask('FT.INFO i')).toBe(
      `[index_name i index_options [] ${DEFINITION} attributes [` +
        '[identifier n attribute n type NUMERIC size 1] ' +
        '[identifier t attribute t type TAG SEPARATOR , CASESENSITIVE size 2] ' +
        `[identifier v attribute v ${VECTOR}]] num_docs 2 num_terms 0 num_records 5 ${STATE}]`,
    );
  });

  it('has the same JSON replies', async () => {
    const ask = await start(VALKEY, protocol);
    await ask(`JSON.SET d $ '{"n":1}'`);
    expect(await ask('JSON.TYPE d')).toBe('object');
    expect(await ask('JSON.NUMINCRBY d .n 1')).toBe('2');
    await ask('FT.CREATE j ON JSON SCHEMA $.n AS n NUMERIC');
    expect(await ask('FT.SEARCH j "@n:[2 2]" RETURN 1 n')).toBe('[:1 d [n 2]]');
  });
});

it.each([
  ['redis 7.4', 'FT.SEARCH i *', '{attributes'],
  ['redis 7.4', KNN, 'Syntax error'],
  ['redis 7.4', 'FT.CREATE j SCHEMA a TEXT b GEO', '+OK'],
  ['redis 7.4', 'FT.HYBRID i SEARCH x VSIM @v AAAA', 'unknown command'],
  ['redis 8.8', 'FT.ALIASLIST i', 'unknown command'],
  ['redis 8.10', 'FT.ALIASLIST i', '~[]'],
  ['valkey 8.1', KNN, REPLIES[KNN]],
  ['valkey 8.1', 'FT.AGGREGATE i @t:{x}', 'unknown command'],
  ['valkey 8.1', 'FT.CREATE j SCHEMA a AS b text', 'field `a`: Unknown argument `text`'],
  ['valkey 9.1', 'FT.CREATE j SCHEMA a TEXT tag GEO', 'field `tag`: Unknown argument `GEO`'],
  ['valkey 9.1', 'FT.CREATE j SCHEMA a GEOSHAPE FLAT', 'Unknown argument `GEOSHAPE`'],
  ['valkey 9.1', 'FT.CREATE geo SCHEMA a AS geoshape TAG SORTABLE geo TAG', '+OK'],
  ['valkey 9.1', 'MODULE LIST', ':66048'],
])('%s: %s', async (server, line, reply) => {
  const ask = await start(`${server} modules`);
  expect(await ask(line)).toContain(reply);
});

it.each([
  ['redis 8.4 search', 'COMBINE RRF 2 YIELD_SCORE_AS s', ['__key', 's']],
  ['redis 8.8 search', 'COMBINE LINEAR 2 WINDOW 5 YIELD_SCORE_AS s', ['__key', 's']],
  ['redis 8.8 search', 'COMBINE RRF 2 YIELD_SCORE_AS __score', ['__key', '__score']],
  ['redis 8.8 search', 'YIELD_SCORE_AS s', ['__key', '__score', 's']],
  [undefined, 'COMBINE RRF 2 YIELD_SCORE_AS s', ['__key', '__score', 's']],
])('%s: FT.HYBRID with %s has %j', async (server, options, names) => {
  const ask = await start(server, 2);
  const reply = await ask(`FT.HYBRID i SEARCH * VSIM @v $q ${options} LIMIT 0 1 PARAMS 2 q AAAA`);
  const words = /results \[\[(.*?)]]/.exec(reply)![1]!.split(' ');
  expect(words.filter((_, i) => i % 2 === 0)).toEqual(names);
});

describe('ACL categories', () => {
  /** @returns those of the requests that a user with these rules may send */
  async function allowed(emulate: string | undefined, rules: string, requests: string[]) {
    const { server } = await opened.start({ emulate, log, user: `u on nopass ~* ${rules}` });
    const client = await opened.client(server);
    await say(client, 'AUTH u any');
    const replies = await Promise.all(requests.map((line) => say(client, line)));
    return requests.filter((_, i) => !replies[i]!.startsWith('-NOPERM'));
  }
  const OF_INDEXES = ['FT.CREATE i SCHEMA t TAG', 'FT.INFO i', 'FT.EXPLAIN i *'];
  const QUERIES = ['FT.SEARCH i *', 'FT.CURSOR DEL i 1'];
  const ADMIN = ['FT._LIST', 'FT.CONFIG GET TIMEOUT'];
  const OTHERS = ['JSON.GET k', 'CF.COMPACT k', 'TS.GET k'];
  const ALL = [...OF_INDEXES, ...QUERIES, ...ADMIN, 'FT.DROPINDEX i', ...OTHERS, 'VCARD k'];

  it.each([
    ['+@read +@write', [...QUERIES, 'FT.DROPINDEX i', ...OTHERS]],
    ['+@read', [...QUERIES, ...OTHERS]],
    ['+@search -@admin -@dangerous', [...OF_INDEXES, ...QUERIES]],
    ['+@admin', ADMIN],
    ['+@slow', ['FT._LIST', 'FT.DROPINDEX i']],
    ['+@fast', ['TS.GET k']],
    ['+@all -@dangerous', ALL.filter((line) => line !== 'FT.DROPINDEX i')],
  ])('in Redis 8, %s allows %j', async (rules, wanted) => {
    expect(await allowed('redis 8.8 modules', rules, ALL)).toEqual(wanted);
  });

  it('follow the flags without emulate', async () => {
    const wanted = ALL.filter((line) => !line.startsWith('FT.CONFIG'));
    expect(await allowed(undefined, '+@read +@write', ALL)).toEqual(wanted);
  });

  it.each([
    ['+@vectorset', true],
    ['+@all -@vectorset', false],
  ])('keep the meaning of the rule %s in Redis 8.8', async (rules, isAllowed) => {
    const ask = await start('redis 8.8 modules');
    expect(await ask(`ACL SETUSER u ~* ${rules}`)).toBe('+OK');
    expect((await ask('ACL DRYRUN u VCARD k')) === '+OK').toBe(isAllowed);
  });
});
