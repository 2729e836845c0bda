/** The view of the biggest and the hottest keys, found by scanning a database. */
import type { SampledKey } from '../../contract/keys.js';
import { ask, bar, databaseField, el, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { decode, latin1Element, linkTo } from '../names.js';
import { keyCount } from '../parts.js';
import { typeName } from '../types.js';
import { Latest, type Owner, Scan } from './scan.js';

interface Ranking {
  title: string;
  column: string;
  /** The source of the figure. */
  command: string;
  score: (key: SampledKey) => number | null;
  text: (key: SampledKey) => string;
  isListed?: (key: SampledKey) => boolean;
}

const TOP = 20;

const RANKINGS: Ranking[] = [
  {
    title: 'Biggest keys',
    column: 'Memory',
    command: 'MEMORY USAGE',
    score: ({ bytes }) => bytes,
    text: ({ bytes }) => format.bytes(Number(bytes)),
  },
  {
    title: 'Hottest keys',
    column: 'Access',
    command: 'OBJECT',
    score: ({ frequency, idleSeconds }) =>
      frequency ?? (idleSeconds === null ? null : -idleSeconds),
    text: ({ frequency, idleSeconds }) =>
      frequency === null ? `${format.duration(Number(idleSeconds))} ago` : `frequency ${frequency}`,
    isListed: ({ frequency }) => frequency !== 0,
  },
];

export function showTop(main: HTMLElement, viewer: Viewer) {
  const database = databaseField();
  const result = el('div');
  const scans = new Latest(viewer);
  const start = () => rank(result, database.value, scans.next(), start);
  main.replaceChildren(
    bar(start, el('label', {}, 'Database', database), el('button', { type: 'submit' }, 'Scan')),
    el(
      'p',
      { class: 'note' },
      'Scans every key that you may read. The hottest keys are the most frequently used under an LFU or adaptive policy, and otherwise the most recently used.',
    ),
    result,
  );
}

function rank(result: HTMLElement, db: string, owner: Owner, restart: () => void) {
  const panels = el('div', { class: 'panels top' });
  let lists: SampledKey[][] = [];
  let count = 0;
  const draw = () =>
    panels.replaceChildren(...lists.map((keys, i) => panel(RANKINGS[i], keys, db, count)));
  const scan = new Scan(owner, {
    request: (cursor) => ask('sample', { db, cursor, top: 1 }),
    add(slice) {
      count += slice.count;
      // SCAN may return a key more than once.
      const all = new Map([...lists.flat(), ...slice.keys].map((key) => [key.key, key]));
      lists = RANKINGS.map(({ score }) =>
        [...all.values()]
          .filter((key) => score(key) !== null)
          .sort((a, b) => Number(score(b)) - Number(score(a)))
          .slice(0, TOP),
      );
    },
    draw,
    summary: (isDone) => `${keyCount(count)} compared${isDone ? '' : ' so far'}.`,
    restart,
  });
  result.replaceChildren(scan.element, panels);
}

function panel(
  { column, command, isListed = () => true, text, title }: Ranking,
  keys: SampledKey[],
  db: string,
  compared: number,
) {
  const rows = keys
    .filter(isListed)
    .map((key) => [
      el(
        'div',
        {},
        el('a', { href: linkTo('keys', { db, key: key.key }) }, latin1Element(decode(key.key))),
        key.node && el('small', {}, key.node),
      ),
      typeName(key.type),
      key.ttlMs === null ? '–' : format.ttl(key.ttlMs),
      text(key),
    ]);
  const reason =
    keys.length > 0
      ? 'No key is hot: every frequency is 0.'
      : `This list needs permission to run ${command}.`;
  return el(
    'section',
    { class: 'panel' },
    el('h2', {}, title),
    table(
      [
        ['Key', ''],
        ['Type', ''],
        ['TTL', 'number'],
        [column, 'number'],
      ],
      rows,
      compared > 0 ? reason : 'There are no keys.',
    ),
  );
}
