/**
 * The only way to the private fields of Node.js, and only for files of this folder. Any release may
 * remove such a field, so each use checks what it gets, and has a fallback on the public API.
 * RESPD_INTERNALS=0 makes every field appear to be missing.
 */
export const USES_INTERNALS = process.env['RESPD_INTERNALS'] !== '0';

/** Not for hot paths: keep the result. */
export function privateField<Value>(owner: object, name: string): Value | undefined {
  return USES_INTERNALS ? (Reflect.get(owner, name) ?? undefined) : undefined;
}
