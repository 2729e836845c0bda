/**
 * The endpoints for a vector set. Like a key, an element is identified by its bytes in base64url.
 */
import { pairs } from '../../../resp/reply-text.js';
import type { VectorElement } from '../../contract/modules.js';
import type { ReplyOf } from '../../contract/routes.js';
import { HttpError } from '../../http.js';
import { shownShort } from '../../shown.js';
import type { ApiRequest } from '../endpoint.js';
import { preview } from '../values/version.js';
import { fieldsOf, numberOf, type Reader, readerOf } from './reader.js';

const PAGE_ELEMENTS = 20;
/** A page includes the vectors up to this number of dimensions. Longer ones are read one by one. */
const INLINE_DIMENSIONS = 8;
const MAX_NEIGHBORS = 100;

export async function vectorSet(request: ApiRequest<'vector-set'>): Promise<ReplyOf<'vector-set'>> {
  const reply = await readerOf(request)('VINFO');
  if (reply === null) throw new HttpError(404, 'There is no such key.');
  const info = fieldsOf(reply);
  const dimensions = numberOf(info['vector-dim']);
  return {
    size: numberOf(info['size']),
    dimensions,
    inputDimensions: numberOf(info['projection-input-dim']) || dimensions,
    quantization: String(info['quant-type']),
    m: numberOf(info['hnsw-m']),
    withAttributes: numberOf(info['attributes-count']),
  };
}

/** A page of elements in lexicographical order. A cursor is the start argument of VRANGE. */
export async function vectorElements(
  request: ApiRequest<'vector-elements'>,
): Promise<ReplyOf<'vector-elements'>> {
  const read = readerOf(request);
  const cursor = request.query.get('cursor');
  const start = cursor ? Buffer.from(cursor, 'base64url') : '-';
  const names = (await read('VRANGE', start, '+', PAGE_ELEMENTS + 1)) as Buffer[];
  const isInline = names.length > 0 && numberOf(await read('VDIM')) <= INLINE_DIMENSIONS;
  const elements = names.slice(0, PAGE_ELEMENTS).map(async (name) => ({
    ...(await describe(read, name)),
    vector: isInline ? await vectorOf(read, name) : undefined,
  }));
  const next = names[PAGE_ELEMENTS];
  return {
    elements: await Promise.all(elements),
    next: next ? Buffer.concat([Buffer.from('['), next]).toString('base64url') : '',
  };
}

/** The vector of `element`, or null if there is no such element. */
export async function vector(request: ApiRequest<'vector'>): Promise<ReplyOf<'vector'>> {
  const name = Buffer.from(request.query.get('element') ?? '', 'base64url');
  return { vector: await vectorOf(readerOf(request), name) };
}

/** The `count` nearest neighbors of `element`, or of `vector` (FP32 in base64url), that pass `filter`. */
export async function vectorNeighbors(
  request: ApiRequest<'vector-neighbors'>,
): Promise<ReplyOf<'vector-neighbors'>> {
  const { query } = request;
  const read = readerOf(request);
  const count = Number(query.get('count') ?? 10);
  if (!(count >= 1 && count <= MAX_NEIGHBORS))
    throw new HttpError(400, `count must be between 1 and ${MAX_NEIGHBORS}.`);
  const [kind, name] = query.has('vector')
    ? (['FP32', 'vector'] as const)
    : (['ELE', 'element'] as const);
  const target = Buffer.from(query.get(name) ?? '', 'base64url');
  const filter = query.get('filter');
  const options = ['WITHSCORES', 'COUNT', count, ...(filter ? ['FILTER', filter] : [])];
  const flat = (await read('VSIM', kind, target, ...options)) as Buffer[];
  const neighbors = pairs(flat).map(async ([element, score]) => ({
    ...(await describe(read, element)),
    score: numberOf(score),
  }));
  return { neighbors: await Promise.all(neighbors) };
}

async function describe(read: Reader, element: Buffer): Promise<VectorElement> {
  const attributes = (await read('VGETATTR', element)) as Buffer | null;
  return {
    element: element.toString('base64url'),
    name: shownShort(element),
    attributes: attributes && preview(attributes),
  };
}

async function vectorOf(read: Reader, element: Buffer): Promise<number[] | null> {
  return ((await read('VEMB', element)) as Buffer[] | null)?.map(numberOf) ?? null;
}
