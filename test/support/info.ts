/** Reads a field from the text of INFO or CLUSTER INFO, which has one `name:value` per line. */

/** @returns undefined if there is no such field */
export function infoField(info: string, name: string): string | undefined {
  const line = info.split('\r\n').find((each) => each.startsWith(`${name}:`));
  return line?.slice(name.length + 1);
}

/** @throws if the field is missing or is not a number */
export function infoNumber(info: string, name: string): number {
  const value = Number(infoField(info, name) || Number.NaN);
  if (Number.isNaN(value)) throw new Error(`INFO has no numeric field ${name}:\n${info}`);
  return value;
}
