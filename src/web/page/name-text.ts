/**
 * Writes a name so that spaces and invisible characters can be seen. A name that needs it is quoted
 * and escaped as it would be typed in the console. Others stay as they are.
 */

/** Characters that draw nothing, or look like a space without being one. U+2800 is an empty Braille cell. */
export const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/u;
const ESCAPED = new RegExp(`${INVISIBLE.source}|["\\\\]| {2,}`, 'gu');
const SHORT_ESCAPES: Record<string, string> = {
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '"': '\\"',
  '\\': '\\\\',
};

export function nameText(name: string): string {
  const hidesSomething = /^$|^ | $| {2}/.test(name) || INVISIBLE.test(name);
  // Such a name could be taken for the quoted form of another.
  const looksQuoted = /^".*"$/.test(name) && /^"[ "]| "$|\\/.test(name);
  if (!hidesSomething && !looksQuoted) return name;
  return `"${name.replace(ESCAPED, (text) => SHORT_ESCAPES[text] ?? byteEscapes(text))}"`;
}

function byteEscapes(text: string): string {
  const bytes = new TextEncoder().encode(text);
  return Array.from(bytes, (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');
}
