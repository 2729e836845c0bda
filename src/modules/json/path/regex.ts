/** The regular expression engine. It is large, so it is loaded when a filter first needs it. */
import { RE2JS, RE2JSException } from 're2js';

/** @returns null if the pattern is invalid */
export function compileRegex(source: string): RE2JS | null {
  try {
    return RE2JS.compile(source);
  } catch (error) {
    if (error instanceof RE2JSException) return null;
    throw error;
  }
}
