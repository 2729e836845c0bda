/** The view of the biggest and the hottest keys, found by scanning a database. */
import { ask, databaseField, el, nameElement, table } from '../dom.js';
import * as format from '../format.js';

const TOP = 20;

/**
 * @param {HTMLElement} main
 * @param {(error: unknown) => void} failed
 */
export function showTop(main, failed) {
  const database = databaseField();
  const progress = el('progress', { max: 1, value: 0, hidden: true });
  const start = el('button', { type: 'submit' }, 'Look through the keys');
  const result = el('div', { class: 'panels', 'aria-live': 'polite' });
  const form = el('form', { class: 'bar' }, el('label', {}, 'Database', database), start, progress);
  const note = el(
    'p',
    { class: 'note' },
    'Reads every key with SCAN, a few at a time. Hottest: by access frequency under an LFU policy, else the last ones used.',
  );
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    Object.assign(start, { disabled: true });
    progress.hidden = false;
    try {
      await lookThrough(database.value, progress, (keys) =>
        result.replaceChildren(...topPanels(keys)),
      );
    } catch (error) {
      failed(error);
    } finally {
      progress.hidden = true;
      Object.assign(start, { disabled: false });
    }
  });
  main.replaceChildren(form, note, result);
}

/**
 * @param {string} db
 * @param {HTMLElement} progress
 * @param {(best: { big: any[], hot: any[] }) => void} show
 */
async function lookThrough(db, progress, show) {
  const { info } = await ask('overview', { since: Number.MAX_SAFE_INTEGER });
  const total = Number(/keys=(\d+)/.exec(info.keyspace?.[`db${db}`] ?? '')?.[1] ?? 0);
  /** @type {{ big: any[], hot: any[] }} */
  let best = { big: [], hot: [] };
  let seen = 0;
  let cursor = '0';
  do {
    const page = await ask('sample', { db, cursor });
    cursor = page.cursor;
    seen += page.keys.length;
    best = {
      big: [...best.big, ...page.keys]
        .sort((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0))
        .slice(0, TOP),
      hot: [...best.hot, ...page.keys].sort((a, b) => heat(b) - heat(a)).slice(0, TOP),
    };
    Object.assign(progress, { value: total > 0 ? Math.min(1, seen / total) : 1 });
    show(best);
  } while (cursor !== '0' && progress.isConnected);
}

/** @param {any} key */
function heat(key) {
  return key.frequency ?? -(key.idleSeconds ?? Number.POSITIVE_INFINITY);
}

/** @param {{ big: any[], hot: any[] }} best */
function topPanels({ big, hot }) {
  const row = (/** @type {any} */ key) => [nameElement(key.name), key.type];
  const use = (/** @type {any} */ key) => {
    if (key.frequency !== null) return `frequency ${key.frequency}`;
    return key.idleSeconds === null ? '–' : `${format.duration(key.idleSeconds)} ago`;
  };
  return [
    el(
      'section',
      { class: 'panel' },
      el('h2', {}, 'Biggest keys'),
      table(
        [
          ['Key', ''],
          ['Type', ''],
          ['Memory', 'number'],
        ],
        big.map((key) => [...row(key), key.bytes === null ? '–' : format.bytes(key.bytes)]),
        'There are no keys.',
      ),
    ),
    el(
      'section',
      { class: 'panel' },
      el('h2', {}, 'Hottest keys'),
      table(
        [
          ['Key', ''],
          ['Type', ''],
          ['Use', 'number'],
        ],
        hot.map((key) => [...row(key), use(key)]),
        'There are no keys.',
      ),
    ),
  ];
}
