/** Helpers for creating DOM elements and calling the JSON API. */
import type { ErrorReply, Shown } from '../contract/common.js';
import type {
  ActionRoute,
  EndpointRoute,
  LoginRoute,
  ReplyOf,
  RequestOf,
  UploadRoute,
} from '../contract/routes.js';
import type { SessionInfo } from '../contract/status.js';
import { nameText } from './name-text.js';

/** What a view knows about the session. */
export interface Viewer {
  mayWrite: boolean;
  mode: SessionInfo['mode'];
  /** Shows an error, or the login dialog. */
  failed: (error: unknown) => void;
  /** Aborted when the view is left or the session ends. */
  signal: AbortSignal;
}

/** The characters shown of a long name, and how many of them come from its end. */
export const NAME_SHOWN = 80;
const NAME_END = 20;
/** How long the browser has to start a download. */
const DOWNLOAD_URL_MS = 60_000;

/** @param props properties; `class` and those with a dash are attributes */
export function el(
  tag: string,
  props: Record<string, unknown> = {},
  ...children: (Node | string | null | undefined | false)[]
): HTMLElement {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(props)) {
    if (name === 'class' || name.includes('-')) element.setAttribute(name, String(value));
    else Object.assign(element, { [name]: value });
  }
  for (const child of children) if (child) element.append(child);
  return element;
}

/** Renders a value: as text, or in hex if it is not UTF-8. */
export function bytesElement(value: Shown) {
  if (typeof value === 'string') return el('code', {}, value);
  return el('code', { class: 'hex', title: 'These bytes are not valid UTF-8.' }, value.hex);
}

/** Renders the name of a key, field, member, channel or the like. */
export function fullNameElement(name: Shown) {
  return bytesElement(typeof name === 'string' ? nameText(name) : name);
}

/** Like `fullNameElement`, but elides the middle of a long name. */
export function nameElement(name: Shown) {
  const element = fullNameElement(name);
  const text = element.textContent ?? '';
  if (text.length > NAME_SHOWN)
    element.textContent = `${text.slice(0, NAME_SHOWN - NAME_END)}…${text.slice(-NAME_END)}`;
  return element;
}

/** An element of index.html. */
export function byId(id: string) {
  return document.getElementById(id) as HTMLElement;
}

export function input(props: Record<string, unknown>) {
  return el('input', { autocomplete: 'off', spellcheck: false, ...props }) as HTMLInputElement;
}

export function databaseField(value = '0') {
  return input({ type: 'number', min: 0, value, name: 'db', required: true });
}

export function bar(submit: () => unknown, ...children: (Node | false)[]) {
  const form = el('form', { class: 'bar' }, ...children);
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    submit();
  });
  return form;
}

/** @param empty the message to show if there are no rows */
export function table(
  columns: readonly (readonly [title: string, kind: '' | 'number' | 'bytes'])[],
  rows: readonly (readonly (string | Node)[])[],
  empty: string,
) {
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

export function saveFile(content: Blob, name: string) {
  const href = URL.createObjectURL(content);
  el('a', { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_URL_MS);
}

/** An error response from the API. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

/** The query can be left out if the route requires no parameter. */
type QueryArgument<Request> =
  Partial<Request> extends Request ? [query?: Request] : [query: Request];
type Received<Reply> = Reply extends Uint8Array ? Blob : Reply;

/** Sends a GET request. A parameter that is undefined is left out. */
export function ask<R extends EndpointRoute>(
  route: R,
  ...[query]: QueryArgument<RequestOf<R>>
): Promise<Received<ReplyOf<R>>> {
  const given = Object.entries(query ?? {}).filter(([, value]) => value !== undefined);
  const text = new URLSearchParams(given.map(([key, value]) => [key, String(value)]));
  return answer(fetch(`/api/${route}?${text}`));
}

export function post<R extends ActionRoute | LoginRoute>(
  route: R,
  request: RequestOf<R>,
  signal: AbortSignal | null = null,
): Promise<ReplyOf<R>> {
  const headers = { 'Content-Type': 'application/json' };
  const body = JSON.stringify(request);
  return answer(fetch(`/api/${route}`, { method: 'POST', headers, body, signal }));
}

/** Runs an action of the JSON API. @param signal closes its connection, which ends a blocked command */
export async function act<R extends ActionRoute>(
  route: R,
  body: RequestOf<R>,
  signal?: AbortSignal,
): Promise<ReplyOf<R>> {
  // The session may have expired while the tab was idle.
  await ask('session');
  return post(route, body, signal);
}

export async function upload<R extends UploadRoute>(
  route: R,
  query: RequestOf<R>,
  body: Blob,
): Promise<ReplyOf<R>> {
  await ask('session');
  const headers = { 'Content-Type': 'application/octet-stream' };
  const text = new URLSearchParams(Object.entries(query));
  return answer(fetch(`/api/${route}?${text}`, { method: 'POST', headers, body }));
}

export async function errorOf(response: Response): Promise<ApiError> {
  const { error }: ErrorReply = await response.json();
  return new ApiError(response.status, error);
}

async function answer<Reply>(request: Promise<Response>): Promise<Reply> {
  let response: Response;
  try {
    response = await request;
  } catch {
    throw new ApiError(0, 'The server does not answer.');
  }
  // Node.js sends these statuses itself, without a body.
  if (response.status === 431)
    throw new ApiError(431, 'The key name or query is too long for the web UI (about 12 KB).');
  if (response.status === 408) throw new ApiError(408, 'The upload took more than five minutes.');
  if (!response.ok) throw await errorOf(response);
  const isBinary = response.headers.get('Content-Type') === 'application/octet-stream';
  return isBinary ? (response.blob() as Promise<Reply>) : response.json();
}
