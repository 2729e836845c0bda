/**
 * Splits Chinese text, which has no spaces, into words with the dictionary of `Intl.Segmenter`. The
 * segmenter is created on first use.
 */

/**
 * A run of Han characters (group 1), or a run of anything else but punctuation and spaces outside
 * ASCII. Han runs are cut at 256 characters, since the segmenter's time is quadratic in their length.
 */
const RUN = /(\p{sc=Han}{1,256})|(?:\\.|[\0-\x7f]|[^\p{sc=Han}\p{P}\p{Z}])+/gsu;

let segmenter: Intl.Segmenter | undefined;

/** @param text decoded text without ASCII separators */
export function* chineseWords(text: string): Generator<{ segment: string; index: number }> {
  segmenter ??= new Intl.Segmenter('zh', { granularity: 'word' });
  for (const { 0: run, 1: han, index: start } of text.matchAll(RUN)) {
    if (han === undefined) yield { segment: run, index: start };
    else
      for (const { segment, index } of segmenter.segment(han))
        yield { segment, index: start + index };
  }
}
