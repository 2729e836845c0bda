/** Reads one value of a JSON document. A path is a list of member names and array indexes. */
import type { Reply } from '../../../server/network/link.js';
import type { Commands } from '../../connections.js';
import type { JsonPath } from '../../contract/values.js';
import { indexOf, invalid } from './input.js';
import { changed } from './version.js';

export function pathOf(value: unknown): JsonPath {
  if (!Array.isArray(value)) throw invalid('The path must be an array of names and indexes.');
  return value.map((step) => (typeof step === 'string' ? step : indexOf(step, 'array index')));
}

/** The JSONPath that matches exactly this value. */
export function jsonPath(path: JsonPath): string {
  const selector = (step: string | number) =>
    typeof step === 'number' ? `[${step}]` : `["${step.replace(/["\\]/g, '\\$&')}"]`;
  return `$${path.map(selector).join('')}`;
}

/** The reply of a command such as JSON.TYPE for the one match. */
export async function jsonFact(
  node: Commands,
  command: readonly string[],
  key: Buffer,
  path: JsonPath,
): Promise<Reply> {
  const matches = (await node.command(...command, key, jsonPath(path))) as Reply[] | null;
  const match = matches?.[0] ?? null;
  if (match === null) throw changed();
  return match;
}

/** The memory usage, which is near the size of the JSON text and needs no serialization. */
export async function jsonSize(node: Commands, key: Buffer, path: JsonPath): Promise<number> {
  return (await jsonFact(node, ['JSON.DEBUG', 'MEMORY'], key, path)) as number;
}

/** The JSON text. It is never parsed here, which would round large numbers. */
export async function jsonText(node: Commands, key: Buffer, path: JsonPath): Promise<Buffer> {
  const matches = (await node.command('JSON.GET', key, jsonPath(path))) as Buffer | null;
  if (matches === null || matches.length === '[]'.length) throw changed();
  return matches.subarray(1, -1);
}
