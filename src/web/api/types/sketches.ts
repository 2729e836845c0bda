/** The endpoints for Bloom and cuckoo filters, count-min sketches, top-k lists and t-digests. */
import { pairs } from '../../../resp/reply-text.js';
import { optional } from '../../../server/network/link.js';
import type { ReplyOf } from '../../contract/routes.js';
import { HttpError } from '../../http.js';
import { shownShort } from '../../shown.js';
import type { ApiRequest } from '../endpoint.js';
import { fieldsOf, numberOf, readerOf } from './reader.js';

/** A scaling Bloom filter gives its first sub-filter this share of the configured error rate. */
const FIRST_ERROR_SHARE = 0.5;
/** The number of distinct fingerprints in a cuckoo filter. */
const FINGERPRINTS = 255;
const TOP_SHOWN = 1000;
const QUANTILES = ['0.01', '0.05', '0.25', '0.5', '0.75', '0.9', '0.95', '0.99', '0.999'];

/** The command that looks up an item, by the reply of TYPE. */
const LOOKUPS = new Map([
  ['MBbloom--', 'BF.EXISTS'],
  ['MBbloomCF', 'CF.COUNT'],
  ['CMSk-TYPE', 'CMS.QUERY'],
  ['TopK-TYPE', 'TOPK.QUERY'],
]);

/** The error rates are null if the user may not run BF.DEBUG, which alone reports them. */
export async function bloom(request: ApiRequest<'bloom'>): Promise<ReplyOf<'bloom'>> {
  const read = readerOf(request);
  const info = fieldsOf(await read('BF.INFO'));
  const lines = ((await optional(read('BF.DEBUG'))) ?? []) as Buffer[];
  const layers = lines.slice(1).map((line) => {
    const { bits, hashes, ratio, size } = fieldsOf(
      String(line)
        .split(/[ :]/)
        .map((part) => Buffer.from(part)),
    );
    const setShare = -Math.expm1((-numberOf(hashes) * numberOf(size)) / numberOf(bits));
    return { configured: numberOf(ratio), estimated: setShare ** numberOf(hashes) };
  });
  const expansion = numberOf(info['Expansion rate']);
  const [first] = layers;
  return {
    items: numberOf(info['Number of items inserted']),
    capacity: numberOf(info['Capacity']),
    filters: numberOf(info['Number of filters']),
    expansion,
    configuredError: first ? first.configured / (expansion > 0 ? FIRST_ERROR_SHARE : 1) : null,
    estimatedError: first ? layers.reduce((p, { estimated: q }) => p + q - p * q, 0) : null,
  };
}

export async function cuckoo(request: ApiRequest<'cuckoo'>): Promise<ReplyOf<'cuckoo'>> {
  const info = fieldsOf(await readerOf(request)('CF.INFO'));
  const items = numberOf(info['Number of items inserted']);
  const filters = numberOf(info['Number of filters']);
  const expansion = numberOf(info['Expansion rate']);
  const bucketSize = numberOf(info['Bucket size']);
  // CF.INFO reports the buckets of the first sub-filter. Each further one is `expansion` times larger.
  const growth = expansion > 1 ? (expansion ** filters - 1) / (expansion - 1) : filters;
  const capacity = numberOf(info['Number of buckets']) * bucketSize * growth;
  const compared = (2 * bucketSize * filters * items) / capacity;
  return {
    items,
    capacity,
    filters,
    expansion,
    bucketSize,
    deleted: numberOf(info['Number of items deleted']),
    estimatedError: 1 - (1 - 1 / FINGERPRINTS) ** compared,
  };
}

export async function countMin(request: ApiRequest<'count-min'>): Promise<ReplyOf<'count-min'>> {
  const { count, depth, width } = fieldsOf(await readerOf(request)('CMS.INFO'));
  return { width: numberOf(width), depth: numberOf(depth), count: String(count) };
}

/**
 * TOPK.LIST sorts and returns all k items in one step. For a large k, `items` is therefore null
 * unless the request has the `force` parameter.
 */
export async function topK(request: ApiRequest<'top-k'>): Promise<ReplyOf<'top-k'>> {
  const read = readerOf(request);
  const { decay, depth, k, width } = fieldsOf(await read('TOPK.INFO'));
  const shape = {
    k: numberOf(k),
    width: numberOf(width),
    depth: numberOf(depth),
    decay: numberOf(decay),
  };
  if (shape.k > TOP_SHOWN && !request.query.has('force')) return { ...shape, items: null };
  const flat = (await read('TOPK.LIST', 'WITHCOUNT')) as Buffer[];
  const items = pairs(flat.slice(0, 2 * TOP_SHOWN)).map(([item, count]) => ({
    item: shownShort(item),
    count: numberOf(count),
  }));
  return { ...shape, items, total: flat.length / 2 };
}

/** A t-digest's summary, with the usual quantiles or the one in the `quantile` parameter. */
export async function tDigest(request: ApiRequest<'t-digest'>): Promise<ReplyOf<'t-digest'>> {
  const read = readerOf(request);
  const wanted = request.query.get('quantile');
  const quantiles = wanted === null ? QUANTILES : [wanted];
  const info = fieldsOf(await read('TDIGEST.INFO'));
  const values = (await read('TDIGEST.QUANTILE', ...quantiles)) as Buffer[];
  return {
    observations: String(info['Observations']),
    compression: numberOf(info['Compression']),
    min: String(await read('TDIGEST.MIN')),
    max: String(await read('TDIGEST.MAX')),
    quantiles: quantiles.map((quantile, i) => ({ quantile, value: String(values[i]) })),
  };
}

/** Looks up the `item` parameter. `count` is 0 or 1 for a Bloom filter and a top-k list. */
export async function lookup(request: ApiRequest<'lookup'>): Promise<ReplyOf<'lookup'>> {
  const read = readerOf(request);
  // BF.EXISTS and CF.COUNT reply 0 for a key of another type, which would read as "absent".
  const type = String(await read('TYPE'));
  if (type === 'none') throw new HttpError(404, 'There is no such key.');
  const command = LOOKUPS.get(type);
  if (command === undefined) throw new HttpError(400, 'This type has no lookup.');
  const reply = await read(command, request.query.get('item') ?? '');
  return { count: String(Array.isArray(reply) ? reply[0] : reply) };
}
