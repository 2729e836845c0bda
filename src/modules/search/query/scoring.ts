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
import type { Doc } from '../indexing/doc.js';
import { TextField } from '../indexing/fields.js';
import type { SearchIndex } from '../indexing/search-index.js';
import type { Term } from '../indexing/terms.js';
import type { QueryOptions } from './tree.js';

export interface Scorer {
  /** Inverse document frequency. @param count the number of documents that contain the term */
  idf(count: number): number;
  word(doc: Doc, frequency: number): number;
  total(doc: Doc, sum: number): number;
}

const K1 = 1.2;
const B = 0.75;

function bm25({ docs: { size }, length }: SearchIndex): Scorer {
  const { fround, log, max } = Math;
  return {
    idf: (count) => log(fround(1 + fround((max(size - count, 0) + 0.5) / (count + 0.5)))),
    word: (doc, f) =>
      (f * (K1 + 1)) / (f + K1 * (1 - B + B * (length > 0 ? (doc.length * size) / length : 1))),
    total: (doc, sum) => sum * doc.score,
  };
}

function tfIdf({ docs }: SearchIndex, norm: (doc: Doc) => number): Scorer {
  return {
    idf: (count) => Math.floor(Math.log2(1 + docs.size / (count || 1))),
    word: (_, frequency) => frequency,
    total: (doc, sum) => (sum * doc.score) / (norm(doc) || 1),
  };
}

function plain(total: Scorer['total']): Scorer {
  return { idf: () => 1, word: (_, frequency) => frequency, total };
}

function topFrequency({ fields }: SearchIndex, doc: Doc): number {
  const counts = new Map<Term, number>();
  let top = 0;
  for (const field of fields) {
    for (const term of field instanceof TextField ? field.of(doc) : []) {
      const count = (counts.get(term) ?? 0) + field.spec.weight;
      counts.set(term, count);
      top = Math.max(top, count);
    }
  }
  return top;
}

function hamming(a = '', b = ''): number {
  if (a === '' || a.length !== b.length) return 0;
  let distance = 0;
  for (let i = 0; i < a.length; i++) distance += popCount(a.charCodeAt(i) ^ b.charCodeAt(i));
  return 1 / (1 + distance);
}

export const SCORERS: Readonly<
  Record<string, (index: SearchIndex, options: QueryOptions) => Scorer>
> = {
  BM25: bm25,
  BM25STD: bm25,
  // find.ts divides these scores by the best one, once all are known.
  'BM25STD.NORM': bm25,
  'BM25STD.TANH': (index, { tanhFactor }) => ({
    ...bm25(index),
    total: (doc, sum) => Math.tanh((sum * doc.score) / tanhFactor),
  }),
  TFIDF: (index) => tfIdf(index, (doc) => topFrequency(index, doc)),
  'TFIDF.DOCNORM': (index) => tfIdf(index, (doc) => doc.length),
  DISMAX: () => plain((_, sum) => sum),
  DOCSCORE: () => plain((doc) => doc.score),
  HAMMING: (_, { payload }) => plain((doc) => hamming(doc.payload, payload)),
};
