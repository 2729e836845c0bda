/** Seeded commands on the stream `s` that reach every part of XINFO STREAM FULL. */
import { seeded } from './seeded.js';

/** IDs in the future, so that `*` continues them whatever the clock says. */
const MS = 9_999_999_999_999;

export function streamWorkload(seed: number, count: number): string[] {
  const below = seeded(seed);
  const pick = (words: string) => words.split('|')[below(words.split('|').length)]!;
  let added = 0;
  const id = () => `${MS}-${Math.max(0, added - below(8))}`;
  const group = () => pick('g|g|h');
  const reader = () => `${group()} ${pick('ann|bob|eve')}`;
  const add = (options: string) => {
    added++;
    return `XADD s ${options} * f v`;
  };
  const read = (options: string, from: string) =>
    `XREADGROUP GROUP ${reader()} COUNT ${1 + below(3)} ${options} STREAMS s ${from}`;
  const forms = [
    () => add(''),
    () => add(''),
    () => add(`MAXLEN ${pick('|~')} ${3 + below(9)}`),
    () => add(seed % 2 === 0 ? `IDMP ${pick('p|q')} m${below(6)} MAXLEN 9` : ''),
    () => read('', '>'),
    () => read('', '>'),
    () => read(pick('NOACK|CLAIM 0|CLAIM 0 NOACK'), '>'),
    () => read('', '0'),
    () =>
      `XCLAIM s ${reader()} 0 ${id()} ${id()} ${pick(`|FORCE|JUSTID|IDLE 500|TIME 7|RETRYCOUNT 9|LASTID ${id()}`)}`,
    () => `XAUTOCLAIM s ${reader()} 0 - COUNT 1`,
    () => pick(`XACK s ${group()} ${id()}|XDEL s ${id()}|XTRIM s MAXLEN ${below(9)}`),
    () =>
      pick(
        `XGROUP SETID s ${group()} ${id()} ENTRIESREAD ${below(2 * added + 1)}|XGROUP SETID s ${group()} ${id()}|` +
          `XGROUP CREATECONSUMER s ${reader()}|XGROUP DELCONSUMER s ${reader()}`,
      ),
    () =>
      seed % 3 === 0
        ? pick(`XNACK s ${group()} FAIL IDS 1 ${id()}|XTRIM s MAXLEN 2 ACKED`)
        : `XACKDEL s ${group()} IDS 1 ${id()}`,
  ];
  const start = [`XADD s ${MS}-0 f v`, 'XGROUP CREATE s g 0', 'XGROUP CREATE s h $'];
  const rest = Array.from({ length: count }, () => forms[below(forms.length)]!());
  return [...start, ...rest].map((line) => line.trim().replace(/ +/g, ' '));
}

/** Removes the named integer fields from an XINFO STREAM FULL reply formatted by `showReply`. */
export function withoutFields(info: string, ...names: string[]): string {
  return info.replace(new RegExp(`"(${names.join('|')})" :-?\\d+ `, 'g'), '');
}
