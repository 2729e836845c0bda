/** Helpers for creating DOM elements and calling the JSON API. */

/**
 * What a view knows about the session.
 * @typedef {object} Viewer
 * @property {boolean} mayWrite
 * @property {'standalone' | 'cluster' | 'sentinel'} mode
 * @property {(error: unknown) => void} failed shows an error, or the login dialog
 * @property {AbortSignal} signal is aborted when the view is left or the session ends
 */

/** The characters shown of a long name, and how many of them come from its end. */
export const NAME_SHOWN = 80;
const NAME_END = 20;

/**
 * @param {string} tag
 * @param {Record<string, unknown>} [props] properties; `class` and those with a dash are attributes
 * @param {(Node | string | null | undefined | false)[]} children
 * @returns {HTMLElement}
 */
export function el(tag, props = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(props)) {
    if (name === 'class' || name.includes('-')) element.setAttribute(name, String(value));
    else Object.assign(element, { [name]: value });
  }
  for (const child of children) if (child) element.append(child);
  return element;
}

/**
 * Renders a key name or value: as text, or in hex if it is not UTF-8.
 * @param {string | { hex: string }} value
 */
export function bytesElement(value) {
  if (typeof value === 'string') return el('code', {}, value);
  return el('code', { class: 'hex', title: 'These bytes are no text (UTF-8).' }, value.hex);
}

/**
 * Like `bytesElement`, but elides the middle of a long name.
 * @param {string | { hex: string }} name
 */
export function nameElement(name) {
  const element = bytesElement(name === '' ? '""' : name);
  const text = element.textContent ?? '';
  if (text.length > NAME_SHOWN)
    element.textContent = `${text.slice(0, NAME_SHOWN - NAME_END)}…${text.slice(-NAME_END)}`;
  return element;
}

/** An element of index.html. @param {string} id */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/** @param {Record<string, unknown>} props */
export function input(props) {
  return /** @type {HTMLInputElement} */ (
    el('input', { autocomplete: 'off', spellcheck: false, ...props })
  );
}

export function databaseField(value = '0') {
  return input({ type: 'number', min: 0, value, name: 'db', required: true });
}

/**
 * @param {() => unknown} submit
 * @param {(Node | false)[]} children
 */
export function bar(submit, ...children) {
  const form = el('form', { class: 'bar' }, ...children);
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    submit();
  });
  return form;
}

/**
 * @param {readonly (readonly [title: string, kind: '' | 'number' | 'bytes'])[]} columns
 * @param {readonly (readonly (string | Node)[])[]} rows
 * @param {string} empty the message to show if there are no rows
 */
export function table(columns, rows, empty) {
  if (rows.length === 0) return el('p', { class: 'empty' }, empty);
  const head = columns.map(([title, kind]) => el('th', { scope: 'col', class: kind }, title));
  const body = rows.map((row) =>
    el('tr', {}, ...row.map((cell, i) => el('td', { class: columns[i]?.[1] ?? '' }, cell))),
  );
  return el(
    'div',
    { class: 'scroll' },
    el('table', {}, el('thead', {}, el('tr', {}, ...head)), el('tbody', {}, ...body)),
  );
}

/** An error response from the API. */
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/**
 * @param {string} name the endpoint below /api/
 * @param {Record<string, string | number>} [query]
 * @returns {Promise<any>}
 */
export function ask(name, query = {}) {
  const text = new URLSearchParams(
    Object.entries(query).map(([key, value]) => [key, String(value)]),
  );
  return answer(fetch(`/api/${name}?${text}`));
}

/**
 * @param {string} name
 * @param {Record<string, unknown>} body
 * @returns {Promise<any>}
 */
export function post(name, body) {
  const headers = { 'Content-Type': 'application/json' };
  return answer(fetch(`/api/${name}`, { method: 'POST', headers, body: JSON.stringify(body) }));
}

/**
 * @param {Record<string, unknown>} command `db`, and `line` or `words`
 * @returns {Promise<{ text: string, isError: boolean }>}
 */
export async function run(command) {
  // The session may have expired while the tab was idle.
  await ask('session');
  return post('command', command);
}

/** @param {Promise<Response>} request */
async function answer(request) {
  let response;
  try {
    response = await request;
  } catch {
    throw new ApiError(0, 'The server does not answer.');
  }
  // Node.js sends this status itself, without a body.
  if (response.status === 431)
    throw new ApiError(431, 'The key name or query is too long for the web UI (about 12 KB).');
  if (response.headers.get('Content-Type') === 'application/octet-stream') return response.blob();
  const value = await response.json();
  if (!response.ok) throw new ApiError(response.status, value.error);
  return value;
}
