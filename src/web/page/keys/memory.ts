/**
 * The view of memory and key count by prefix, as proportional bars. It shows one level, which the
 * URL holds: `#memory?db=0&prefix=…`. Each level is a scan with MEMORY USAGE of every key in it.
 */
import type { LevelRequest, SizedKey } from '../../contract/keys.js';
import { ask, bar, databaseField, el, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { decode, encode, latin1Element, linkTo } from '../names.js';
import { integer, keyCount, select } from '../parts.js';
import { delimiterField, partEnd } from './delimiter.js';
import { Latest, type Owner, Scan } from './scan.js';
import { Tally } from './tally.js';

type Place = Required<Pick<LevelRequest, 'db' | 'prefix' | 'delimiter'>>;

type Measure = 'bytes' | 'count';

interface Row {
  label: Node | string;
  count: number;
  bytes: number;
  isExact: boolean;
  link?: Node;
}

const ROWS = 40;
const LEAVES = 10;

export function showMemory(main: HTMLElement, viewer: Viewer) {
  const query = new URLSearchParams(location.hash.split('?')[1]);
  const database = databaseField(query.get('db') ?? '0');
  const delimiter = delimiterField();
  const order = select([
    ['bytes', 'Memory'],
    ['count', 'Key count'],
  ]);
  const panel = el('section', { class: 'panel memory', 'aria-label': 'Memory by prefix' });
  const scans = new Latest(viewer);
  const start = () => {
    const place = { db: database.value, prefix: query.get('prefix') ?? '' };
    history.replaceState(null, '', linkTo('memory', place));
    measure(panel, { ...place, delimiter: delimiter.value }, order, scans.next(), start);
  };
  main.replaceChildren(
    bar(
      start,
      el('label', {}, 'Database', database),
      el('label', {}, 'Delimiter', delimiter),
      el('label', {}, 'Sort by', order),
      el('button', { type: 'submit' }, 'Scan'),
    ),
    panel,
    el(
      'p',
      { class: 'note' },
      'The sum of MEMORY USAGE over the keys that you may read. A prefix ends at the delimiter.',
    ),
  );
  start();
}

function measure(
  panel: HTMLElement,
  place: Place,
  order: HTMLSelectElement,
  owner: Owner,
  restart: () => void,
) {
  const tally = new Tally();
  const picture = el('div');
  let leaves: SizedKey[] = [];
  const draw = () => {
    const rows = rowsOf(tally, leaves, place, order.value as Measure);
    picture.replaceChildren(rows.length > 0 ? bars(rows, tally) : '');
  };
  order.onchange = draw;
  const scan = new Scan(owner, {
    request: (cursor) => ask('memory', { ...place, cursor }),
    add(slice) {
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

/** Links to the levels above. */
function breadcrumbs({ db, delimiter, prefix }: Place) {
  const link = (to: string, label: Node | string) =>
    el('a', { href: linkTo('memory', { db, prefix: encode(to) }) }, label);
  const heading = el('h2', {}, link('', 'All keys'));
  const name = decode(prefix);
  for (let from = 0; from < name.length;) {
    const end = partEnd(name, from, delimiter) || name.length;
    heading.append(' › ', link(name.slice(0, end), latin1Element(name.slice(from, end))));
    from = end;
  }
  return heading;
}

/** The largest prefixes and keys, and one row for the rest. */
function rowsOf(tally: Tally, leaves: SizedKey[], place: Place, by: Measure): Row[] {
  const { db } = place;
  const browse = (prefix: string) => el('a', { href: linkTo('keys', { db, prefix }) }, 'Browse');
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
  const rows: Row[] = [...branches, ...keys].sort((a, b) => b[by] - a[by]).slice(0, ROWS);
  const rest = (of: Measure) => rows.reduce((sum, row) => sum - row[of], tally[of]);
  const others = { label: 'Other keys', count: rest('count'), bytes: rest('bytes'), isExact: true };
  return others.count > 0 ? [...rows, { ...others, link: browse(place.prefix) }] : rows;
}

function bars(rows: Row[], all: Tally) {
  const cell = (row: Row, of: Measure, text: string) => {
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
