/**
 * The scoring functions of SCORER. Each matched term contributes `idf × word`, and `total` turns
 * the sum into the document's score.
 *
 * The default is BM25:
 *
 *                                      f · (k1 + 1)                              N − n + 0.5
 *     score = docScore · Σ idf · ─────────────────────────────      idf = ln(1 + ───────────)
 *                                f + k1 · (1 − b + b · len/avg)                    n + 0.5
 *
 * N is the number of documents, n the number that contain the term, f its frequency in this
 * document, and len/avg the document's length relative to the average. Frequencies and lengths are
 * multiplied by the field's WEIGHT. k1 = 1.2 limits what repeating a term gains, and b = 0.75 sets
 * how much long documents are penalized.
 *
 * Source: Robertson and Zaragoza, "The Probabilistic Relevance Framework: BM25 and Beyond" (2009).
 */
import { popCount } from '../../../text/pop-count.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { Fact } from '../storage/documents.js';
import type { Matcher } from './matchers.js';
import { distancePenalty } from './proximity.js';
import type { Statistics } from './statistics.js';
import type { QueryOptions } from './tree.js';

/** Documents are given by their IDs. */
export interface Scorer {
  /** Inverse document frequency. @param count the number of documents that contain the term */
  idf(count: number): number;
  word(id: number, frequency: number): number;
  total(id: number, sum: number, root: Matcher): number;
}

/** RediSearch has it in single precision. */
const K1 = Math.fround(1.2);
const B = 0.75;
const LEGACY_B = 0.5;

/** The index, with the totals of all of its shards. */
export interface Corpus extends Pick<Statistics, 'size' | 'length'> {
  readonly index: SearchIndex;
}

function bm25({ index, size, length }: Corpus): Scorer {
  const { records } = index.docs;
  const { fround, log, max } = Math;
  const relative = (id: number) =>
    length > 0 ? (records.get(id, Fact.Length) * size) / length : 1;
  return {
    idf: (count) => log(fround(1 + fround((max(size - count, 0) + 0.5) / (count + 0.5)))),
    word: (id, f) => (f * (K1 + 1)) / (f + K1 * (1 - B + B * relative(id))),
    total: (id, sum) => sum * records.get(id, Fact.Score),
  };
}

function bm25Tanh(corpus: Corpus, { tanhFactor }: QueryOptions): Scorer {
  const scorer = bm25(corpus);
  return {
    ...scorer,
    total: (id, sum, root) => Math.tanh(scorer.total(id, sum, root) / tanhFactor),
  };
}

/** @param norm the fact of a document by which its score is divided */
function tfIdf({ index, size }: Corpus, norm?: number): Scorer {
  const { records } = index.docs;
  return {
    // RediSearch counts its unused document 0 here.
    idf: (count) => Math.floor(Math.log2(1 + (size + 1) / (count || 1))),
    word: (_, frequency) => frequency,
    total(id, sum, root) {
      const divisor = norm === undefined ? 1 : records.get(id, norm);
      if (divisor === 0) return 0;
      return (sum * records.get(id, Fact.Score)) / divisor / distancePenalty(root, id);
    },
  };
}

/** RediSearch's older BM25, which has the IDF of TFIDF and ignores the document's own length. */
function legacyBm25(corpus: Corpus): Scorer {
  const average = corpus.length / (corpus.size || 1);
  return { ...tfIdf(corpus), word: (_, f) => f / (f + K1 * (1 - LEGACY_B + LEGACY_B * average)) };
}

function plain(total: Scorer['total']): Scorer {
  return { idf: () => 1, word: (_, frequency) => frequency, total };
}

function hamming(a = '', b = ''): number {
  if (a === '' || a.length !== b.length) return 0;
  let distance = 0;
  for (let i = 0; i < a.length; i++) distance += popCount(a.charCodeAt(i) ^ b.charCodeAt(i));
  return 1 / (1 + distance);
}

export const SCORERS: Readonly<Record<string, (corpus: Corpus, options: QueryOptions) => Scorer>> =
  {
    BM25: legacyBm25,
    BM25STD: bm25,
    // find.ts divides these scores by the best one, once all are known.
    'BM25STD.NORM': bm25,
    'BM25STD.TANH': bm25Tanh,
    TFIDF: (corpus) => tfIdf(corpus, Fact.TopFrequency),
    'TFIDF.DOCNORM': (corpus) => tfIdf(corpus, Fact.Length),
    DISMAX: () => plain((_, sum) => sum),
    DOCSCORE: ({ index }) => plain((id) => index.docs.records.get(id, Fact.Score)),
    HAMMING: ({ index }, { payload }) => plain((id) => hamming(index.payloads.get(id), payload)),
  };
