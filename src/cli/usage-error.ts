/**
 * The error for invalid arguments of a subcommand such as `respd cli`, or for a request
 * that it cannot carry out.
 */
export class UsageError extends Error {}

/** @throws UsageError */
export function wholeNumber(
  option: string,
  text: string | undefined,
  min: number,
  max: number,
): number {
  const value = /^\d+$/.test(text ?? '') ? Number(text) : -1;
  if (value >= min && value <= max) return value;
  throw new UsageError(`${option} takes a number from ${min} to ${max}.`);
}
