/** Types for the package double-metaphone, which has none. */
declare module 'double-metaphone' {
  /** @returns the primary and the secondary code */
  export default function doubleMetaphone(word: string): string[];
}
