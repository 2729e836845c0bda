/** Estimates the size of a regular expression before it is compiled. */

const TOKEN =
  /\\Q.*?(?:\\E|$)|\\[xpP]\{\w*\}|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\[]|\[(?!:\^?\w+:\]))*\]|\{(\d+),?(\d*)\}|./gs;

/** Counts the characters and classes of a pattern, with each `{n}` repetition expanded. */
export function regexSize(source: string): number {
  const groups: number[] = [];
  let size = 0;
  let last = 0;
  for (const [token, least, most] of source.matchAll(TOKEN)) {
    if (token === '(') groups.push(size);
    if (least !== undefined) size += last * Math.max(Number(most || least) - 1, 0);
    else {
      size += token.startsWith('\\Q') ? token.length : 1;
      last = token === ')' ? size - (groups.pop() ?? 0) : 1;
    }
  }
  return size;
}
