/** Prints a decoded value like indented JSON, within limits. Each format describes its own types. */

const MAX_DEPTH = 64;
/** Formats can refer to a part many times, so a small value can stand for a huge text. */
const MAX_CHARACTERS = 4_000_000;
const ONE_LINE_ARGUMENTS = /^.{0,60}$/;

/** Printed as it is. */
export class Literal {
  constructor(readonly text: string) {}
}

export interface Block {
  readonly open: string;
  /** Each is an element, or a key and its value. */
  readonly items: unknown[][];
  readonly close: string;
}

export function listBlock(elements: Iterable<unknown>): Block {
  return { open: '[', items: Array.from(elements, (element) => [element]), close: ']' };
}

export function mapBlock(entries: Iterable<unknown[]>): Block {
  return { open: '{', items: [...entries], close: '}' };
}

/** @throws RangeError beyond the limits */
export function print(
  root: unknown,
  describe: (value: unknown) => string | Block,
  maxCharacters = MAX_CHARACTERS,
): string {
  const parents = new Set<unknown>();
  let characters = 0;
  const visit = (value: unknown): string => {
    const depth = parents.size;
    const form = parents.has(value)
      ? '<cycle>'
      : value instanceof Literal
        ? value.text
        : describe(value);
    characters +=
      2 * depth +
      (typeof form === 'string' ? form.length : form.open.length + 2 * form.items.length);
    if (depth > MAX_DEPTH || characters > maxCharacters)
      throw new RangeError('It is too large or too deeply nested.');
    if (typeof form === 'string') return form;
    parents.add(value);
    const items = form.items.map((item) => item.map(visit).join(': '));
    parents.delete(value);
    if (items.length === 0 || (form.close === ')' && ONE_LINE_ARGUMENTS.test(items.join(', '))))
      return form.open + items.join(', ') + form.close;
    const line = `\n${'  '.repeat(depth)}`;
    return `${form.open}${line}  ${items.join(`,${line}  `)}${line}${form.close}`;
  };
  return visit(root);
}
