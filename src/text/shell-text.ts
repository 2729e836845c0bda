/** Joins words for a POSIX shell, with quotes where needed. */
export function shellText(words: readonly string[]): string {
  const quoted = (word: string) => `'${word.replaceAll("'", "'\\''")}'`;
  return words.map((word) => (/^[\w.:/@%+,=-]+$/.test(word) ? word : quoted(word))).join(' ');
}
