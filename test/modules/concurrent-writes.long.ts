/**
 * Long reads under concurrent writes, on one server and in a cluster: each row is one version of its key, that
 * version matches, and a key that always matches is never missing. The writer runs in every turn of the event
 * loop, so between any two slices of a read.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { plain, Twins } from '../cluster/fan-out/twins.js';
import { Opened } from '../support/opened.js';
import { seeded } from '../support/seeded.js';

const opened = new Opened();
const KEYS = 4000;
const ROUNDS = 2;
const WRITES_PER_TURN = 30;
const ANN = 'idx @owner:{ann*}';
const NEAR = 'PARAMS 2 q \0\0';
const CREATE =
  'FT.CREATE idx SCHEMA owner TAG n NUMERIC SORTABLE v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2';

type Fields = Record<string, string>;
type Send = (line: string) => Promise<unknown[]>;

/** Keys with an even number always match. */
const isSteady = (i: number) => i % 2 === 0;

function chunks(list: unknown, size: number): unknown[][] {
  const items = list as unknown[];
  return Array.from({ length: items.length / size }, (_, i) =>
    items.slice(i * size, (i + 1) * size),
  );
}

const fieldsOf = (list: unknown): Fields => Object.fromEntries(chunks(list, 2));

async function rowsOf(send: Send, query: string): Promise<Fields[]> {
  const reply = await send(query);
  if (query.startsWith('TS.'))
    return (reply as unknown[][][]).map(([, labels, samples]) => ({
      ...fieldsOf(labels.flat()),
      early: String(samples.flat().at(-1)),
    }));
  if (query.startsWith('FT.HYBRID')) return (reply[3] as unknown[]).map(fieldsOf);
  if (query.startsWith('FT.SEARCH'))
    return chunks(reply.slice(1), 3).map(([, key, content]) => ({
      ...fieldsOf(content ?? []),
      ...(key === null ? {} : { early: String(key).slice(1) }),
    }));
  if (!query.includes('WITHCURSOR')) return reply.slice(1).map(fieldsOf);
  const rows: Fields[] = [];
  for (let page = reply; ; page = await send(`FT.CURSOR READ idx ${page[1]}`)) {
    rows.push(...(page[0] as unknown[]).slice(1).map(fieldsOf));
    if (page[1] === 0) return rows;
  }
}

const SORT = `FT.AGGREGATE ${ANN} APPLY @n AS early SORTBY 1 @n`;
const KNN = `idx (@owner:{ann*})=>[KNN\t${KEYS}\t@v\t$q\tAS\tdistance] ${NEAR} DIALECT 2`;
/** Without `count`, the query asks for all matches. */
const QUERIES: { query: string; count?: number; sortedBy?: string }[] = [
  { query: `FT.SEARCH ${ANN} WITHSORTKEYS LIMIT 0 ${KEYS}` },
  { query: `FT.SEARCH ${ANN} WITHSORTKEYS SORTBY n LIMIT 0 500`, count: 500, sortedBy: 'n' },
  { query: `FT.SEARCH ${ANN} WITHSORTKEYS SORTBY n LIMIT 300 300`, count: 300, sortedBy: 'n' },
  { query: `FT.SEARCH ${KNN} WITHSORTKEYS LIMIT 0 ${KEYS}`, sortedBy: 'distance' },
  { query: `FT.AGGREGATE ${ANN} LOAD *` },
  { query: `FT.AGGREGATE ${KNN} LOAD *` },
  { query: `FT.AGGREGATE ${ANN} LOAD * GROUPBY 3 @i @owner @n` },
  { query: `FT.AGGREGATE ${ANN} APPLY @n AS early LIMIT 0 ${KEYS} LOAD * WITHCURSOR COUNT 300` },
  { query: `${SORT} MAX 100 LOAD *`, count: 100, sortedBy: 'n' },
  { query: `${SORT} MAX ${KEYS} LOAD * WITHCURSOR COUNT 300` },
  {
    query: `FT.HYBRID idx SEARCH @owner:{ann*} VSIM @v $q KNN 2 K ${KEYS} FILTER @owner:{ann*} YIELD_SCORE_AS similarity COMBINE RRF 2 WINDOW ${KEYS} LOAD * LIMIT 0 ${KEYS} ${NEAR}`,
  },
  { query: 'TS.MGET WITHLABELS FILTER owner=(ann0,ann1,ann2)' },
  { query: 'TS.MRANGE - + WITHLABELS FILTER owner=(ann0,ann1,ann2)' },
];

/** `early`, `distance` and `similarity` follow from `n`, but are read in other steps of the query. */
function isWrong({ distance, early, n, owner, similarity }: Fields): boolean {
  const squared = (Number(n) % 100) ** 2;
  return (
    owner !== `ann${Number(n) % 3}` ||
    (early ?? n) !== n ||
    Number(distance ?? squared) !== squared ||
    Math.abs(Number(similarity) * (1 + squared) - 1) > 1e-4
  );
}

describe.each(['server', 'cluster'])('in a %s', (kind) => {
  async function start() {
    const twins = await Twins.start(opened);
    await twins.define(...CREATE.split(' '));
    const client = await twins.client(kind === 'server' ? twins.single : twins.cluster.masters[0]);
    const send: Send = async (line) => {
      const reply = plain(await client.send(...line.split(' ')));
      expect(reply).toBeInstanceOf(Array);
      return reply as unknown[];
    };
    const call = (command: string, i: number, ...rest: (string | number | Buffer)[]) =>
      (kind === 'server' ? twins.single : twins.cluster.masterOf(`d:${i}`).server).call(
        command,
        `d:${i}`,
        ...rest,
      );
    return { call, send };
  }

  test.each(QUERIES.map((each, i) => ({ ...each, i })))(
    'query $i: $query',
    async ({ count, query, sortedBy }) => {
      const { call, send } = await start();
      const below = seeded(Number(process.env.TEST_SEED ?? 1));
      let time = 0;
      const write = (i: number) => {
        const n = below(1_000_000);
        const fields = ['i', i, 'n', n, 'owner', isSteady(i) || below(2) ? `ann${n % 3}` : 'bob'];
        if (!isSteady(i) && below(8) === 0) call('DEL', i);
        else if (query.startsWith('FT.')) call('HSET', i, ...fields, 'v', Buffer.of(n % 100, 0));
        else {
          call('TS.ADD', i, ++time, n);
          call('TS.ALTER', i, 'LABELS', ...fields);
        }
      };
      for (let i = 0; i < KEYS; i++) write(i);
      for (let round = 0; round < ROUNDS; round++) {
        const reading = rowsOf(send, query);
        while (!(await Promise.race([reading, nextTurn()])))
          for (let i = 0; i < WRITES_PER_TURN; i++) write(below(KEYS));
        const rows = await reading;
        expect(rows.filter(isWrong)).toEqual([]);
        const numbers = rows.map(({ i }) => Number(i));
        expect(new Set(numbers).size).toBe(count ?? rows.length);
        if (count === undefined) expect(numbers.filter(isSteady).length).toBe(KEYS / 2);
        const keys = sortedBy ? rows.map((row) => Number(row[sortedBy])) : [];
        expect(keys).toEqual(keys.toSorted((a, b) => a - b));
      }
    },
  );

  test('a row that moves back in a sorted cursor arrives in its new place', async () => {
    const { call, send } = await start();
    const numbers = Array.from({ length: 600 }, (_, i) => i);
    for (const i of numbers) call('HSET', i, 'owner', 'ann', 'n', i);
    const [, id] = await send(`${SORT} MAX 600 LOAD * WITHCURSOR COUNT 1`);
    call('HSET', 300, 'n', 500.5);
    const rows = (await send(`FT.CURSOR READ idx ${id} COUNT 600`))[0] as unknown[];
    expect(rows.slice(1).map((row) => Number(fieldsOf(row).n))).toEqual(
      numbers.toSpliced(501, 0, 500.5).toSpliced(300, 1).slice(1),
    );
  });
});
