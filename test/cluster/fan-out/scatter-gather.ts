/** Seeded FT.INFO, FT.TAGVALS, FT.SPELLCHECK and FT.MGET commands for the documents of documents.ts. */
import { DOCUMENT_COUNT, documentKey, loadDocuments, pick } from './documents.js';
import type { Query, Twins, Workload } from './twins.js';

type Random = (below: number) => number;

/** The fields of FT.INFO that do not depend on where the keys are, or have been. */
const COMPARABLE =
  'index_name index_options index_definition attributes num_docs num_records records_per_doc_avg indexing percent_indexed';
const RARE_COUNT = 12;
const WORDS = 'run rum runing tre grean appla zebra zebro rare3 rare7 rare rarer nothing'.split(
  ' ',
);

/** The named fields of a map, or of an array of names and values. */
export function fieldsOf(reply: unknown, names: string): Record<string, unknown> {
  const all = (reply instanceof Map ? [...reply].flat() : reply) as unknown[];
  return Object.fromEntries(
    names.split(' ').map((name) => {
      if (!all.includes(name)) throw new Error(`${name} is missing in ${JSON.stringify(all)}`);
      return [name, all[all.indexOf(name) + 1]];
    }),
  );
}

/** Adds words and tags that only one shard has. */
async function load(twins: Twins): Promise<void> {
  await loadDocuments(twins);
  for (let i = 0; i < RARE_COUNT; i++) {
    const field = i % 2 === 0 ? 'title' : 'body';
    twins.write('HSET', documentKey(DOCUMENT_COUNT + i), field, `rare${i}`, 'color', `Shade ${i}`);
  }
  await twins.define('FT.DICTADD', 'extra', 'rum', 'Green', 'rare1', 'zebras');
}

function spellcheckOf(random: Random, index: string): string[] {
  const word = () => `${pick(random, ['', '', '@title:', '@body:'])}${pick(random, WORDS)}`;
  const terms = pick(random, ['', 'TERMS INCLUDE extra', 'TERMS EXCLUDE extra']);
  const options = `DISTANCE ${1 + random(3)} ${terms} DIALECT 2`.split(/ +/);
  return ['FT.SPELLCHECK', index, `${word()} ${word()} ${word()}`, ...options];
}

function commandOf(random: Random): Query {
  const index = pick(random, ['hashes', 'json']);
  const key = () => pick(random, ['', 'json:']) + documentKey(random(DOCUMENT_COUNT + 30));
  const query = pick<() => Query>(random, [
    () => ({ args: ['FT.INFO', index], select: (reply) => fieldsOf(reply, COMPARABLE) }),
    () => ({ args: ['FT.TAGVALS', index, random(10) > 0 ? 'color' : 'title'] }),
    () => ({ args: ['FT.MGET', index, ...Array.from({ length: 1 + random(40) }, key)] }),
    () => ({ args: spellcheckOf(random, index) }),
  ])();
  return { ...query, resp3: random(2) === 0 };
}

export const scatterGather: Workload = { load, query: commandOf };
