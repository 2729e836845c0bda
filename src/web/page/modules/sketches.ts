/** The views of Bloom and cuckoo filters, count-min sketches, top-k lists and t-digests. */
import type { FilterInfo, TopList } from '../../contract/modules.js';
import { ask, bar, el, fullNameElement, input, table } from '../dom.js';
import * as format from '../format.js';
import { type Chosen, facts, integer, note, region, submitButton } from '../parts.js';

export async function bloomView(chosen: Chosen) {
  const filter = await ask('bloom', { db: chosen.db, key: chosen.key });
  const { configuredError, estimatedError } = filter;
  return [
    filterFacts(filter),
    facts(
      ['Configured error rate', rate(configuredError)],
      ['Estimated error rate', rate(estimatedError)],
    ),
    note(
      estimatedError === null
        ? 'The error rates come from BF.DEBUG, which this user or server cannot run.'
        : 'The error rate is the chance of a false positive. The estimate is for the current fill: (1 − e^(−hashes × items / bits))^hashes, combined over the sub-filters.',
    ),
    ...lookup(chosen, (count) =>
      count === '0' ? 'is not in the filter.' : 'is probably in the filter.',
    ),
  ];
}

export async function cuckooView(chosen: Chosen) {
  const filter = await ask('cuckoo', { db: chosen.db, key: chosen.key });
  return [
    filterFacts(filter),
    facts(
      ['Estimated error rate', rate(filter.estimatedError)],
      ['Bucket size', integer(filter.bucketSize)],
      ['Deleted items', integer(filter.deleted)],
    ),
    note(
      'A cuckoo filter has no configured error rate. The estimate assumes evenly filled sub-filters: a lookup reads two buckets of each, and a fingerprint there matches by chance once in 255 times. The capacity counts all slots; an insertion can fail or add a sub-filter before they are all used.',
    ),
    ...lookup(chosen, (count) =>
      count === '0'
        ? 'is not in the filter.'
        : `is probably in the filter. Estimated count: ${integer(count)}.`,
    ),
  ];
}

export async function countMinView(chosen: Chosen) {
  const { count, depth, width } = await ask('count-min', { db: chosen.db, key: chosen.key });
  const bound = integer(Math.floor((2 * Number(count)) / width));
  return [
    facts(
      ['Width', integer(width)],
      ['Depth', integer(depth)],
      ['Total count', integer(count)],
      ['Error bound', `+${bound}`],
    ),
    note(
      `An estimate is never too low. It is too high by more than ${bound} (2 × total count / width) with a probability of at most ${rate(0.5 ** depth)} (2^−depth).`,
    ),
    ...lookup(chosen, (estimate) => `has an estimated count of ${integer(estimate)}.`),
  ];
}

export async function topKView(chosen: Chosen) {
  const { db, failed, key } = chosen;
  const top = await ask('top-k', { db, key });
  const list = region(failed);
  const onclick = () =>
    list.show(async () => {
      const forced = await ask('top-k', { db, key, force: 1 });
      return forced.items === null ? [] : [el('div', { 'data-hold': '' }, ...topTable(forced))];
    });
  list.element.append(
    ...(top.items === null
      ? [
          note(`TOPK.LIST sorts up to ${integer(top.k)} items, and other clients wait meanwhile.`),
          el('button', { type: 'button', onclick }, 'List the items'),
        ]
      : topTable(top)),
  );
  return [
    facts(
      ['k', integer(top.k)],
      ['Width', integer(top.width)],
      ['Depth', integer(top.depth)],
      ['Decay', String(top.decay)],
    ),
    list.element,
    ...lookup(chosen, (count) => `is ${count === '0' ? 'not ' : ''}in the top ${integer(top.k)}.`),
  ];
}

function topTable({ items, total }: TopList) {
  const rows = items.map(({ count, item }, i) => [
    String(i + 1),
    fullNameElement(item),
    integer(count),
  ]);
  const list = table(
    [
      ['Rank', ''],
      ['Item', ''],
      ['Estimated count', 'number'],
    ],
    rows,
    'No item has been added.',
  );
  if (total === items.length) return [list];
  return [list, note(`These are the first ${integer(items.length)} of ${integer(total)} items.`)];
}

export async function tDigestView({ db, failed, key }: Chosen) {
  const digest = await ask('t-digest', { db, key });
  const isEmpty = digest.observations === '0';
  const summary = facts(
    ['Observations', integer(digest.observations)],
    ['Minimum', isEmpty ? '–' : digest.min],
    ['Maximum', isEmpty ? '–' : digest.max],
    ['Compression', integer(digest.compression)],
  );
  if (isEmpty) return [summary, el('p', { class: 'empty' }, 'The t-digest has no observations.')];
  const rows = digest.quantiles.map(({ quantile, value }) => [
    quantile,
    `p${Number((Number(quantile) * 100).toPrecision(6))}`,
    el('span', { title: value }, rounded(value)),
  ]);
  const field = input({ type: 'number', min: 0, max: 1, step: 'any', required: true });
  const answer = region(failed, { role: 'status' });
  const estimate = async () => {
    const [{ quantile, value }] = (await ask('t-digest', { db, key, quantile: field.value }))
      .quantiles;
    return [el('p', {}, `The ${quantile} quantile is about ${rounded(value)}.`)];
  };
  return [
    summary,
    table(
      [
        ['Quantile', ''],
        ['Percentile', ''],
        ['Estimated value', 'number'],
      ],
      rows,
      '',
    ),
    bar(
      () => answer.show(estimate),
      el('label', {}, 'Quantile (0 to 1)', field),
      submitButton('Estimate'),
    ),
    answer.element,
  ];
}

/** Drops the floating-point noise of an interpolated value. */
function rounded(value: string) {
  return Number.isFinite(Number(value)) ? String(Number(Number(value).toPrecision(14))) : value;
}

function filterFacts({ capacity, expansion, filters, items }: FilterInfo) {
  const fill = el('progress', { max: capacity, value: items, 'aria-label': 'Fill' });
  return facts(
    ['Fill', el('span', {}, fill, ` ${format.percent(items / capacity)}`)],
    ['Items', integer(items)],
    ['Capacity', integer(capacity)],
    ['Sub-filters', integer(filters)],
    ['Expansion', expansion > 0 ? `× ${expansion}` : 'non-scaling'],
  );
}

/** A probability as a percentage with three significant digits, however small it is. */
function rate(share: number | null) {
  return share === null ? '–' : `${Number((share * 100).toPrecision(3))} %`;
}

/** @param describe completes a sentence that starts with the item */
function lookup({ db, failed, key }: Chosen, describe: (count: string) => string) {
  const field = input({ name: 'item' });
  const answer = region(failed, { role: 'status' });
  const find = async () => {
    const item = field.value;
    const { count } = await ask('lookup', { db, key, item });
    return [el('p', {}, fullNameElement(item), ` ${describe(count)}`)];
  };
  return [
    el('h3', {}, 'Lookup'),
    bar(
      () => answer.show(find),
      el('label', { class: 'wide' }, 'Item', field),
      submitButton('Look up'),
    ),
    answer.element,
  ];
}
