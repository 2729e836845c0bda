/**
 * Shows the date beside a number that looks like a Unix time. The style sheet draws the date from an
 * attribute, so copying a value gives only what is stored.
 */
import { el } from '../dom.js';

/** Seconds, ms, µs or ns from 2001 to 2039. A wider range would take more IDs for times. */
const TIMESTAMP = /^(1\d{9}|2[01]\d{8})(?:\.(\d+)|((?:\d{3}){0,3})(?:\.\d+)?),?$/;
/** A long or exponential number that is a whole value, or a member or element of indented JSON. */
const NUMBER = /((?<=^|[: ] )\d(?:[\d.]{9,}|(?:\.\d+)?e\+?\d\d?),?$)/im;
const MAX_DATES = 5000;

export function utcText(date: Date): string {
  return date.toISOString().replace('T', ' ').replace('Z', ' UTC');
}

export function withDates(text: string): (string | Node)[] {
  const parts = text.split(NUMBER);
  if (parts.length > 2 * MAX_DATES + 1) return [text];
  return parts.map((part) => {
    const decimal = part.replace(/^\d(\.\d+)?e\+?\d+/i, (number) => `${Number(number)}`);
    const [, seconds, fraction, units] = TIMESTAMP.exec(decimal) ?? [];
    if (seconds === undefined) return part;
    const date = new Date(Number(seconds + (fraction ?? units).padEnd(3, '0').slice(0, 3)));
    return el('span', { 'data-date': utcText(date).replace('.000', '') }, part);
  });
}
