/** Building blocks that several views share. */
import { ApiError, el, nameElement } from './dom.js';
import { encode, linkTo } from './names.js';

/**
 * @typedef {string | { hex: string }} Shown
 * @typedef {{ key: string, name: Shown }} Named `key` is in base64url
 * @typedef {{ db: string, key: string, failed(error: unknown): void }} Chosen
 * @typedef {(Node | false)[]} Content
 */

/**
 * A part of a view that is loaded from the server. It shows only the result of the latest `show`,
 * and shows an error in place of the content.
 * @param {(error: unknown) => void} failed called if the session has expired
 * @param {Record<string, unknown>} [props]
 */
export function region(failed, props = {}) {
  const element = el('div', props);
  let latest = 0;
  /** @param {(isLatest: () => boolean) => Promise<Content>} load */
  async function show(load) {
    const own = ++latest;
    const isLatest = () => own === latest;
    element.ariaBusy = 'true';
    if (!element.hasChildNodes()) element.append(note('Loading…'));
    /** @type {Content} */
    const content = await load(isLatest).catch((error) => {
      if (error instanceof ApiError && error.status === 401) failed(error);
      return [el('p', { class: 'error', role: 'alert' }, error.message)];
    });
    if (!isLatest()) return;
    element.ariaBusy = null;
    element.replaceChildren(...content.filter((part) => part !== false));
  }
  return { element, show };
}

/**
 * A region with Previous and Next buttons.
 * @param {(error: unknown) => void} failed
 * @param {string} label names the region for screen readers
 */
export function pagedRegion(failed, label) {
  const { element, show } = region(failed, { role: 'group', 'aria-label': label, tabIndex: -1 });
  /**
   * @param {(cursor: string) => Promise<{ content: Content, next: string }>} load `next` is empty on
   *   the last page
   * @param {string[]} cursors those of the earlier pages, and of the page to show
   * @returns {Promise<void>}
   */
  const showPage = (load, cursors = ['']) =>
    show(async () => {
      const { content, next } = await load(cursors.at(-1) ?? '');
      /** @type {(text: string, disabled: boolean, target: string[]) => HTMLElement} */
      const button = (text, disabled, target) => {
        const onclick = () => {
          // The button is about to be replaced, and would take the keyboard focus with it.
          element.focus({ preventScroll: true });
          showPage(load, target);
        };
        return el('button', { type: 'button', disabled, onclick }, text);
      };
      const isFirst = cursors.length === 1;
      const buttons = [
        button('Previous', isFirst, cursors.slice(0, -1)),
        button('Next', next === '', [...cursors, next]),
      ];
      return [...content, !(isFirst && next === '') && el('div', { class: 'bar' }, ...buttons)];
    });
  return { element, show: showPage };
}

/** @param {(readonly [name: string, value: string | Node] | false)[]} all */
export function facts(...all) {
  const items = all.map(
    (fact) => fact && el('div', {}, el('dt', {}, fact[0]), el('dd', {}, fact[1])),
  );
  return el('dl', { class: 'facts' }, ...items);
}

/** @param {(string | Node)[]} content */
export function note(...content) {
  return el('p', { class: 'note' }, ...content);
}

/**
 * @param {string} db
 * @param {Named} named
 */
export function keyLink(db, { key, name }) {
  return el('a', { href: linkTo('keys', { db, key }) }, nameElement(name));
}

/**
 * An integer with all its digits, in groups of three.
 * @param {number | string} value
 */
export function integer(value) {
  return BigInt(value).toLocaleString('en-US');
}

/** @param {string} text */
export function submitButton(text) {
  return el('button', { type: 'submit' }, text);
}

/** @param {(string | string[])[]} options each a value, or a value and its label */
export function select(options) {
  const items = options.map((option) => {
    const [value, label = value] = [option].flat();
    return el('option', { value }, label);
  });
  return /** @type {HTMLSelectElement} */ (el('select', {}, ...items));
}

/**
 * The form in which the API takes a key or other bytes.
 * @param {Uint8Array | string} value a string stands for its UTF-8 bytes
 */
export function base64url(value) {
  const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value;
  return encode(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

/** @param {number} n */
export function keyCount(n) {
  return `${integer(n)} ${n === 1 ? 'key' : 'keys'}`;
}
