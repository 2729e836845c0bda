/** The view of the biggest and the hottest keys, found by scanning a database. */
import { ask, bar, databaseField, el, table } from '../dom.js';
import * as format from '../format.js';
import { decode, latin1Element, linkTo } from '../names.js';
import { keyCount } from '../parts.js';
import { typeName } from '../types.js';
import { Latest, Scan } from './scan.js';

/**
 * @typedef {object} Sampled
 * @property {string} key base64url
 * @property {string} type
 * @property {number | null} bytes
 * @property {number | null} frequency
 * @property {number | null} idleSeconds
 *
 * @typedef {object} Ranking
 * @property {string} title
 * @property {string} column
 * @property {string} command the source of the figure
 * @property {(key: Sampled) => number | null} score
 * @property {(key: Sampled) => string} text
 */

const TOP = 20;

/** @type {Ranking[]} */
const RANKINGS = [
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
  },
];

/**
 * @param {HTMLElement} main
 * @param {import('../dom.js').Viewer} viewer
 */
export function showTop(main, viewer) {
  const database = databaseField();
  const result = el('div');
  const scans = new Latest(viewer);
  const start = () => rank(result, database.value, scans.next(), start);
  main.replaceChildren(
    bar(start, el('label', {}, 'Database', database), el('button', { type: 'submit' }, 'Scan')),
    el(
      'p',
      { class: 'note' },
      'Scans every key that you may read. The hottest keys are the most frequently used under an LFU policy, and otherwise the most recently used.',
    ),
    result,
  );
}

/**
 * @param {HTMLElement} result
 * @param {string} db
 * @param {import('./scan.js').Owner} owner
 * @param {() => void} restart
 */
function rank(result, db, owner, restart) {
  const panels = el('div', { class: 'panels top' });
  /** @type {Sampled[][]} */
  let lists = [];
  let count = 0;
  const draw = () =>
    panels.replaceChildren(...lists.map((keys, i) => panel(RANKINGS[i], keys, db, count)));
  const scan = new Scan(owner, {
    request: (cursor) => ask('sample', { db, cursor, top: 1 }),
    add(/** @type {import('./scan.js').Slice & { keys: Sampled[], count: number }} */ slice) {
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

/**
 * @param {Ranking} ranking
 * @param {Sampled[]} keys
 * @param {string} db
 * @param {number} compared
 */
function panel({ column, command, text, title }, keys, db, compared) {
  const rows = keys.map((key) => [
    el('a', { href: linkTo('keys', { db, key: key.key }) }, latin1Element(decode(key.key))),
    typeName(key.type),
    text(key),
  ]);
  return el(
    'section',
    { class: 'panel' },
    el('h2', {}, title),
    table(
      [
        ['Key', ''],
        ['Type', ''],
        [column, 'number'],
      ],
      rows,
      compared > 0 ? `This list needs permission to run ${command}.` : 'There are no keys.',
    ),
  );
}
