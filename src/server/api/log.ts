/** The server log: one line per call, in Redis's wording wherever tools depend on it. */

/** A logger with Redis's four levels. */
export interface Log {
  debug(message: string): void;
  verbose(message: string): void;
  notice(message: string): void;
  warning(message: string): void;
}
