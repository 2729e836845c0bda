/**
 * Key names and prefixes are bytes. The views hold them in latin1, one character per byte, which can
 * be split and compared. URLs and the API have them in base64url.
 */
import { nameElement } from './dom.js';

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Sorts the numbers in names by value. */
export const compareNames = new Intl.Collator(undefined, { numeric: true }).compare;

/** @returns latin1; empty if the input is malformed */
export function decode(base64url: string): string {
  try {
    return atob(base64url.replaceAll('-', '+').replaceAll('_', '/'));
  } catch {
    return '';
  }
}

export function encode(latin1: string) {
  return btoa(latin1).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** Renders a name as text, or in hex if it is not UTF-8. */
export function latin1Element(latin1: string) {
  const bytes = Uint8Array.from(latin1, (character) => character.charCodeAt(0));
  try {
    return nameElement(UTF8.decode(bytes));
  } catch {
    const digits = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0'));
    return nameElement({ hex: digits.join('') });
  }
}

/** The URL of a view. */
export function linkTo(view: string, parameters: Record<string, string>) {
  return `#${view}?${new URLSearchParams(parameters)}`;
}
