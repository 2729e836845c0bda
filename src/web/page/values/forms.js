/** Building blocks of the value panel's buttons and forms. */
import { ApiError, ask, bar, el, input, post } from '../dom.js';

/**
 * @typedef {import('../parts.js').Shown} Shown
 * @typedef {object} KeyEvents
 * @property {() => void} onGone called after the key was deleted
 * @property {(key: string) => void} onRenamed called with the new key, in base64url
 * @property {(facts: { type: string, ttlMs: number | null }) => void} onFacts called whenever they are read
 * @typedef {import('../dom.js').Viewer & KeyEvents & { db: string, key: string }} Chosen
 * @typedef {Chosen & { onChanged(): void }} Editing `onChanged` reloads what shows the value
 */

/**
 * Runs an action of the JSON API.
 * @param {{ db: string, key?: string }} target
 * @param {string} name
 * @param {Record<string, unknown>} body
 */
export async function act({ db, key }, name, body) {
  // The session may have expired while the tab was idle.
  await ask('session');
  return post(name, { db, key, ...body });
}

/**
 * @param {string} text
 * @param {() => unknown} onclick
 * @param {Record<string, unknown>} [props]
 */
export function button(text, onclick, props = {}) {
  return el('button', { type: 'button', onclick, ...props }, text);
}

/**
 * A line for errors. `attempt` runs one task at a time, and shows its failure there.
 * @param {(error: unknown) => void} failed called if the session has expired
 */
export function errorLine(failed) {
  const element = el('p', { class: 'error outcome', role: 'alert' });
  let isBusy = false;
  /** @param {() => Promise<unknown>} task */
  async function attempt(task) {
    if (isBusy) return;
    isBusy = true;
    element.textContent = '';
    try {
      await task();
    } catch (error) {
      if (error instanceof ApiError && error.status === 401) failed(error);
      element.textContent = /** @type {Error} */ (error).message;
      element.scrollIntoView({ block: 'nearest' });
    }
    isBusy = false;
  }
  return { element, attempt };
}

/**
 * A form that keeps its input and shows the error if `submit` fails.
 * @param {(error: unknown) => void} failed
 * @param {string} title the text of the submit button
 * @param {() => Promise<unknown>} submit
 * @param {(Node | false | undefined)[]} fields
 * @param {(Node | false)[]} buttons follow the submit button
 */
export function form(failed, title, submit, fields, buttons = []) {
  const { attempt, element } = errorLine(failed);
  const all = [...fields, el('button', { type: 'submit' }, title), ...buttons, element];
  return bar(() => attempt(submit), ...all.map((part) => part ?? false));
}

/**
 * @param {string} text
 * @param {HTMLElement} field
 */
export function labelled(text, field) {
  const isWide = field instanceof HTMLTextAreaElement || field.classList.contains('wide');
  return el('label', isWide ? { class: 'wide' } : {}, text, field);
}

export function textArea(value = '', rows = 1) {
  return /** @type {HTMLTextAreaElement} */ (el('textarea', { value, rows, spellcheck: false }));
}

/** @param {Record<string, unknown>} [props] */
export function ttlField(props = {}) {
  return input({ type: 'number', min: 1, placeholder: 'none', ...props });
}

/**
 * A form that sets a TTL or removes it.
 * @param {(error: unknown) => void} failed
 * @param {string} label
 * @param {(seconds: string | null) => Promise<unknown>} save
 */
export function ttlForm(failed, label, save) {
  const seconds = ttlField({ required: true, placeholder: '' });
  const { attempt, element } = errorLine(failed);
  return bar(
    () => attempt(() => save(seconds.value)),
    labelled(label, seconds),
    el('button', { type: 'submit' }, 'Set TTL'),
    button('Remove TTL', () => attempt(() => save(null))),
    element,
  );
}

/**
 * @param {string} text
 * @param {boolean} checked
 * @param {(checked: boolean) => void} onChange
 */
export function checkbox(text, checked, onChange) {
  const box = input({ type: 'checkbox', checked, onchange: () => onChange(box.checked) });
  return el('label', { class: 'option' }, box, text);
}

/** @param {Element} parent */
export function focusFirstField(parent) {
  /** @type {HTMLElement | null} */ (parent.querySelector('input, textarea'))?.focus();
}
