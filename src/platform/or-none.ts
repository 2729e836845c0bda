/** For surveys of processes or files, any of which can disappear or deny access at any step. */

/** @returns an empty list if `list` throws */
export function orNone<T>(list: () => T[]): T[] {
  try {
    return list();
  } catch {
    return [];
  }
}
