/** The text at which the Keys and Memory tabs split names. The browser remembers it. */
import { input } from '../dom.js';
import { decode } from '../names.js';
import { base64url } from '../parts.js';

const STORED = 'delimiter';

export function delimiterField() {
  const field = input({
    name: 'delimiter',
    value: localStorage.getItem(STORED) ?? ':',
    placeholder: 'none',
    autocapitalize: 'off',
  });
  field.addEventListener('change', () => localStorage.setItem(STORED, field.value));
  return field;
}

/** @returns the position after the next delimiter in a latin1 name, or 0 if there is none */
export function partEnd(name: string, from: number, delimiter: string) {
  const latin1 = decode(base64url(delimiter));
  const at = latin1 === '' ? -1 : name.indexOf(latin1, from);
  return at < 0 ? 0 : at + latin1.length;
}
