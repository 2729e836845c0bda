/** Building blocks that several views share. */
import type { Named } from '../contract/common.js';
import { ApiError, el, nameElement } from './dom.js';
import { encode, linkTo } from './names.js';
import { reloaders } from './refresh.js';
import { keepDrafts } from './values/drafts.js';

export interface Chosen {
  db: string;
  key: string;
  failed(error: unknown): void;
}

export type Content = (Node | false)[];

/** The properties of a region that auto-refresh reloads. */
export const LIVE = { 'data-live': '' };

/**
 * A part of a view that is loaded from the server. It shows only the result of the latest `show`,
 * and shows an error in place of the content.
 * @param failed called if the session has expired
 */
export function region(failed: (error: unknown) => void, props: Record<string, unknown> = {}) {
  const element = el('div', props);
  let latest = 0;
  async function show(load: (isLatest: () => boolean) => Promise<Content>) {
    const own = ++latest;
    const isLatest = () => own === latest;
    let hasFailed = false;
    reloaders.delete(element);
    element.ariaBusy = 'true';
    if (!element.hasChildNodes()) element.append(note('Loading…'));
    const content: Content = await load(isLatest).catch((error) => {
      if (error instanceof ApiError && error.status === 401) failed(error);
      hasFailed = true;
      return [el('p', { class: 'error', role: 'alert' }, error.message)];
    });
    if (!isLatest()) return;
    if (!hasFailed) reloaders.set(element, () => load(isLatest));
    element.ariaBusy = null;
    const parts = content.filter((part) => part !== false);
    keepDrafts(element, () => element.replaceChildren(...parts));
  }
  return { element, show };
}

/**
 * A region with Previous and Next buttons.
 * @param label names the region for screen readers
 */
export function pagedRegion(failed: (error: unknown) => void, label: string) {
  const props = { ...LIVE, role: 'group', 'aria-label': label, tabIndex: -1 };
  const { element, show } = region(failed, props);
  /**
   * @param load `next` is empty on the last page
   * @param cursors those of the earlier pages, and of the page to show
   */
  const showPage = (
    load: (cursor: string) => Promise<{ content: Content; next: string }>,
    cursors: string[] = [''],
  ): Promise<void> =>
    show(async () => {
      const { content, next } = await load(cursors.at(-1) ?? '');
      const button = (text: string, disabled: boolean, target: string[]): HTMLElement => {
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

export function facts(...all: (readonly [name: string, value: string | Node] | false)[]) {
  const items = all.map(
    (fact) => fact && el('div', {}, el('dt', {}, fact[0]), el('dd', {}, fact[1])),
  );
  return el('dl', { class: 'facts' }, ...items);
}

export function note(...content: (string | Node)[]) {
  return el('p', { class: 'note' }, ...content);
}

/** The reasons that nodes are missing from a result. */
export function problemLines(problems: string[]) {
  return problems.map((text) => el('p', { class: 'error problem' }, text));
}

export function keyLink(db: string, { key, name }: Named) {
  return el('a', { href: linkTo('keys', { db, key }) }, nameElement(name));
}

/** An integer with all its digits, in groups of three. */
export function integer(value: number | string) {
  return BigInt(value).toLocaleString('en-US');
}

export function submitButton(text: string) {
  return el('button', { type: 'submit' }, text);
}

/** @param options each a value, or a value and its label */
export function select(options: (string | string[])[]) {
  const items = options.map((option) => {
    const [value, label = value] = [option].flat();
    return el('option', { value }, label);
  });
  return el('select', {}, ...items) as HTMLSelectElement;
}

/**
 * The form in which the API takes a key or other bytes.
 * @param value a string stands for its UTF-8 bytes
 */
export function base64url(value: Uint8Array | string) {
  const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value;
  return encode(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

export function keyCount(n: number) {
  return `${integer(n)} ${n === 1 ? 'key' : 'keys'}`;
}
