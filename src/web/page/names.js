/**
 * Key names and prefixes are bytes. The views hold them in latin1, one character per byte, which can
 * be split and compared. URLs and the API have them in base64url.
 */
import { nameElement } from './dom.js';

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** @param {string} base64url @returns {string} latin1; empty if the input is malformed */
export function decode(base64url) {
  try {
    return atob(base64url.replaceAll('-', '+').replaceAll('_', '/'));
  } catch {
    return '';
  }
}

/** @param {string} latin1 */
export function encode(latin1) {
  return btoa(latin1).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** Renders a name as text, or in hex if it is not UTF-8. @param {string} latin1 */
export function latin1Element(latin1) {
  const bytes = Uint8Array.from(latin1, (character) => character.charCodeAt(0));
  try {
    return nameElement(UTF8.decode(bytes));
  } catch {
    const digits = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0'));
    return nameElement({ hex: digits.join('') });
  }
}

/** The URL of a view. @param {string} view @param {Record<string, string>} parameters */
export function linkTo(view, parameters) {
  return `#${view}?${new URLSearchParams(parameters)}`;
}
