/**
 * The view of memory and key count by prefix, as proportional bars. It shows one level, which the
 * URL holds: `#memory?db=0&prefix=…`. Each level is a scan with MEMORY USAGE of every key in it.
 */
import { ask, bar, databaseField, el, table } from '../dom.js';
import * as format from '../format.js';
import { decode, encode, latin1Element, linkTo } from '../names.js';
import { integer, keyCount, select } from '../parts.js';
import { Latest, Scan } from './scan.js';
import { Tally } from './tally.js';

/**
 * @typedef {{ key: string, bytes: number }} Leaf
 * @typedef {import('./scan.js').Slice & import('./tally.js').Counts & { keys: Leaf[] }} MemorySlice
 * @typedef {{ db: string, prefix: string }} Place
 * @typedef {'bytes' | 'count'} Measure
 * @typedef {{ label: Node | string, count: number, bytes: number, isExact: boolean, link?: Node }} Row
 */

const ROWS = 40;
const LEAVES = 10;

/**
 * @param {HTMLElement} main
 * @param {import('../dom.js').Viewer} viewer
 */
export function showMemory(main, viewer) {
  const query = new URLSearchParams(location.hash.split('?')[1]);
  const database = databaseField(query.get('db') ?? '0');
  const order = select([
    ['bytes', 'Memory'],
    ['count', 'Key count'],
  ]);
  const panel = el('section', { class: 'panel memory', 'aria-label': 'Memory by prefix' });
  const scans = new Latest(viewer);
  const start = () => {
    const place = { db: database.value, prefix: query.get('prefix') ?? '' };
    history.replaceState(null, '', linkTo('memory', place));
    measure(panel, place, order, scans.next(), start);
  };
  main.replaceChildren(
    bar(
      start,
      el('label', {}, 'Database', database),
      el('label', {}, 'Sort by', order),
      el('button', { type: 'submit' }, 'Scan'),
    ),
    panel,
    el(
      'p',
      { class: 'note' },
      'The sum of MEMORY USAGE over the keys that you may read. A prefix ends at a colon.',
    ),
  );
  start();
}

/**
 * @param {HTMLElement} panel
 * @param {Place} place
 * @param {HTMLSelectElement} order
 * @param {import('./scan.js').Owner} owner
 * @param {() => void} restart
 */
function measure(panel, place, order, owner, restart) {
  const tally = new Tally();
  const picture = el('div');
  /** @type {Leaf[]} */
  let leaves = [];
  const draw = () => {
    const rows = rowsOf(tally, leaves, place, /** @type {Measure} */ (order.value));
    picture.replaceChildren(rows.length > 0 ? bars(rows, tally) : '');
  };
  order.onchange = draw;
  const scan = new Scan(owner, {
    request: (cursor) => ask('memory', { ...place, cursor }),
    add(/** @type {MemorySlice} */ slice) {
      tally.add(slice);
      const unique = new Map([...leaves, ...slice.keys].map((leaf) => [leaf.key, leaf]));
      leaves = [...unique.values()].sort((a, b) => b.bytes - a.bytes).slice(0, LEAVES);
    },
    draw,
    summary(isDone) {
      if (isDone && tally.count === 0) return 'There are no keys.';
      return `${format.bytes(tally.bytes)} in ${keyCount(tally.count)}${isDone ? '' : ' so far'}.`;
    },
    restart,
  });
  panel.replaceChildren(breadcrumbs(place), scan.element, picture);
}

/** Links to the levels above. @param {Place} place */
function breadcrumbs({ db, prefix }) {
  const link = (/** @type {string} */ to, /** @type {Node | string} */ label) =>
    el('a', { href: linkTo('memory', { db, prefix: encode(to) }) }, label);
  const heading = el('h2', {}, link('', 'All keys'));
  let above = '';
  for (const part of decode(prefix).match(/[^:]*:/g) ?? []) {
    above += part;
    heading.append(' › ', link(above, latin1Element(part)));
  }
  return heading;
}

/**
 * The largest prefixes and keys, and one row for the rest.
 * @param {Tally} tally
 * @param {Leaf[]} leaves
 * @param {Place} place
 * @param {Measure} by
 * @returns {Row[]}
 */
function rowsOf(tally, leaves, place, by) {
  const { db } = place;
  const browse = (/** @type {string} */ prefix) =>
    el('a', { href: linkTo('keys', { db, prefix }) }, 'Browse');
  const branches = tally.top(by, ROWS).map((branch) => {
    const prefix = encode(branch.prefix);
    const href = linkTo('memory', { db, prefix });
    const label = el('a', { href }, latin1Element(branch.prefix), '*');
    return { ...branch, label, link: browse(prefix) };
  });
  const keys = leaves.map(({ bytes, key }) => {
    const label = el('a', { href: linkTo('keys', { db, key }) }, latin1Element(decode(key)));
    return { label, bytes, count: 1, isExact: true };
  });
  /** @type {Row[]} */
  const rows = [...branches, ...keys].sort((a, b) => b[by] - a[by]).slice(0, ROWS);
  const rest = (/** @type {Measure} */ of) => rows.reduce((sum, row) => sum - row[of], tally[of]);
  const others = { label: 'Other keys', count: rest('count'), bytes: rest('bytes'), isExact: true };
  return others.count > 0 ? [...rows, { ...others, link: browse(place.prefix) }] : rows;
}

/** @param {Row[]} rows @param {Tally} all */
function bars(rows, all) {
  /** @param {Row} row @param {Measure} of @param {string} text */
  const cell = (row, of, text) => {
    const share = row[of] / all[of];
    const fill = el('span');
    fill.style.width = `${100 * share}%`;
    return el(
      'div',
      { class: `share ${of}` },
      el('span', {}, row.isExact ? text : `≥ ${text}`),
      el('small', {}, format.percent(share)),
      el('div', { class: 'track', 'aria-hidden': true }, fill),
    );
  };
  return table(
    [
      ['Prefix or key', ''],
      ['Memory', ''],
      ['Keys', ''],
    ],
    rows.map((row) => [
      el('div', { class: 'prefix' }, el('span', {}, row.label), row.link),
      cell(row, 'bytes', format.bytes(row.bytes)),
      cell(row, 'count', integer(row.count)),
    ]),
    '',
  );
}
