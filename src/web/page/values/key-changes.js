/** Forms that edit the selected key. Each sends one command as the session's user. */
import { bar, el, input, run } from '../dom.js';

/**
 * @typedef {import('../dom.js').Viewer & { db: string, key: string, onGone(): void }} Chosen
 */

/**
 * By type: the button label, the command, and its arguments after the key. Arguments in `<>` become
 * input fields.
 * @type {Record<string, string[][]>}
 */
const CHANGES = {
  list: [
    ['Append', 'RPUSH', '<Member>'],
    ['Replace', 'LSET', '<Index>', '<Member>'],
    ['Remove', 'LREM', '1', '<Member>'],
  ],
  set: [
    ['Add', 'SADD', '<Member>'],
    ['Remove', 'SREM', '<Member>'],
  ],
  hash: [
    ['Set', 'HSET', '<Field>', '<Value>'],
    ['Remove', 'HDEL', '<Field>'],
  ],
  zset: [
    ['Set', 'ZADD', '<Score>', '<Member>'],
    ['Remove', 'ZREM', '<Member>'],
  ],
  stream: [
    ['Add', 'XADD', '*', '<Field>', '<Value>'],
    ['Remove', 'XDEL', '<ID>'],
  ],
};

/**
 * @param {Chosen} chosen
 * @param {string} type
 * @param {unknown} text a string's whole value
 * @param {() => void} onChanged
 */
export function keyChanges({ db, failed, key, onGone }, type, text, onChanged) {
  const error = el('p', { class: 'error', role: 'alert' });
  /** @param {string[]} words */
  const send = async (...[command, ...words]) => {
    const reply = await run({ db, words: [command, { key }, ...words] }).catch(failed);
    if (reply?.isError) error.textContent = reply.text;
    else if (reply) (command === 'UNLINK' ? onGone : onChanged)();
  };
  const forms = (CHANGES[type] ?? []).map(([title, ...words]) => {
    const fields = new Map(
      words.filter((word) => word.startsWith('<')).map((word) => [word, input({})]),
    );
    return bar(
      () => send(...words.map((word) => fields.get(word)?.value ?? word)),
      ...[...fields].map(([word, field]) => el('label', {}, word.slice(1, -1), field)),
      el('button', {}, title),
    );
  });
  // A textarea would drop carriage returns.
  if (typeof text === 'string' && !text.includes('\r')) {
    const area = /** @type {HTMLTextAreaElement} */ (
      el('textarea', { value: text, rows: 4, spellcheck: false })
    );
    forms.push(
      bar(
        () => send('SET', area.value, 'KEEPTTL'),
        el('label', { class: 'wide' }, 'New value', area),
        el('button', {}, 'Save'),
      ),
    );
  }
  const seconds = input({ type: 'number', min: 1, required: true });
  const life = bar(
    () => send('EXPIRE', seconds.value),
    el('label', {}, 'Seconds to live', seconds),
    el('button', {}, 'Expire'),
    el('button', { type: 'button', onclick: () => send('PERSIST') }, 'Never expire'),
    el(
      'button',
      {
        type: 'button',
        class: 'error',
        onclick: () => confirm('Delete this key?') && send('UNLINK'),
      },
      'Delete the key',
    ),
  );
  return el('div', {}, el('h3', {}, 'Change'), ...forms, life, error);
}
