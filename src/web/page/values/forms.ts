/** Building blocks of the value panel's buttons and forms. */
import type { KeyFacts } from '../../contract/values.js';
import { ApiError, bar, el, input, type Viewer } from '../dom.js';
import { endDraft, trackDraft } from './drafts.js';

interface KeyEvents {
  /** Called after the key was deleted. */
  onGone: () => void;
  /** Called with the new key, in base64url. */
  onRenamed: (key: string) => void;
  /** Called whenever the key's metadata is read. */
  onFacts: (facts: KeyFacts) => void;
}

export type Chosen = Viewer & KeyEvents & { db: string; key: string };

/** `onChanged` reloads what shows the value. */
export type Editing = Chosen & { onChanged(): void };

export function button(text: string, onclick: () => unknown, props: Record<string, unknown> = {}) {
  return el('button', { type: 'button', onclick, ...props }, text);
}

/**
 * A line for errors. `attempt` runs one task at a time, and shows its failure there.
 * @param failed called if the session has expired
 */
export function errorLine(failed: (error: unknown) => void) {
  const element = el('p', { class: 'error outcome', role: 'alert' });
  let isBusy = false;
  async function attempt(task: () => Promise<unknown>) {
    if (isBusy) return;
    isBusy = true;
    element.textContent = '';
    try {
      await task();
    } catch (error) {
      if (error instanceof ApiError && error.status === 401) failed(error);
      element.textContent = (error as Error).message;
      element.scrollIntoView({ block: 'nearest' });
    }
    isBusy = false;
  }
  return { element, attempt };
}

/**
 * A form that keeps its input and shows the error if `submit` fails.
 * @param title the text of the submit button
 * @param buttons follow the submit button
 */
export function form(
  failed: (error: unknown) => void,
  title: string,
  submit: () => Promise<unknown>,
  fields: (Node | false | undefined)[],
  buttons: (Node | false)[] = [],
) {
  const { attempt, element } = errorLine(failed);
  // By the second click of a double click, the form may have been sent and emptied.
  const onclick = ({ detail }: MouseEvent) => detail <= 1;
  const all = [...fields, el('button', { type: 'submit', onclick }, title), ...buttons, element];
  const send = () => attempt(() => submit().then(() => endDraft(whole)));
  const whole = trackDraft(bar(send, ...all.map((part) => part ?? false)));
  return whole;
}

export function labelled(text: string, field: HTMLElement) {
  const isWide = field instanceof HTMLTextAreaElement || field.classList.contains('wide');
  return el('label', isWide ? { class: 'wide' } : {}, text, field);
}

export function textArea(value = '', rows = 1) {
  return el('textarea', { value, rows, spellcheck: false }) as HTMLTextAreaElement;
}

export function ttlField(props: Record<string, unknown> = {}) {
  return input({ type: 'number', min: 1, placeholder: 'none', ...props });
}

/** A form that sets a TTL or removes it. */
export function ttlForm(
  failed: (error: unknown) => void,
  label: string,
  save: (seconds: string | null) => Promise<unknown>,
) {
  const seconds = ttlField({ required: true, placeholder: '' });
  const { attempt, element } = errorLine(failed);
  const send = (value: string | null) => attempt(() => save(value).then(() => endDraft(whole)));
  const whole = bar(
    () => send(seconds.value),
    labelled(label, seconds),
    el('button', { type: 'submit' }, 'Set TTL'),
    button('Remove TTL', () => send(null)),
    element,
  );
  return trackDraft(whole);
}

export function checkbox(text: string, checked: boolean, onChange: (checked: boolean) => void) {
  const box = input({ type: 'checkbox', checked, onchange: () => onChange(box.checked) });
  return el('label', { class: 'option' }, box, text);
}

export function focusFirstField(parent: Element) {
  (parent.querySelector('input, textarea') as HTMLElement | null)?.focus();
}
