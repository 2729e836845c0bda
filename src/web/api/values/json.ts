/**
 * `/api/json`: one value of a JSON document, and a page of its members or elements. Only small
 * values are serialized, so the cost does not depend on the size of the document.
 */
import type { Commands } from '../../connections.js';
import type { ReplyOf } from '../../contract/routes.js';
import type { JsonPath, RefOf } from '../../contract/values.js';
import { HttpError } from '../../http.js';
import { type ApiRequest, cursorOf, keyOf } from '../endpoint.js';
import { indexOf, jsonParameter } from './input.js';
import { jsonFact, jsonPath, jsonSize, jsonText, pathOf } from './json-path.js';
import { mapInSlices } from './slices.js';
import { digest, preview, versionOf } from './version.js';

const CHILDREN_PER_PAGE = 50;
const PREVIEW_MAX_BYTES = 4096;
const CONTEXT_MAX_BYTES = 64 * 1024;
/** JSON.OBJKEYS has no pages. It runs for this many members, or with `force` for the larger number. */
const NAMES_MAX = 5000;
const NAMES_FORCED_MAX = 200_000;

const LENGTHS: Readonly<Record<string, string>> = { array: 'JSON.ARRLEN', object: 'JSON.OBJLEN' };

export async function json({ connections, query }: ApiRequest<'json'>): Promise<ReplyOf<'json'>> {
  const key = keyOf(query);
  const node = connections.at(key);
  const path = pathOf(jsonParameter(query, 'path'));
  const from = indexOf(cursorOf(query), 'cursor');
  const facts = await describe(node, key, path).catch((error) => {
    const isMissing = error instanceof HttpError && error.status === 409;
    throw isMissing ? new HttpError(404, `There is no value at ${jsonPath(path)}.`) : error;
  });
  const { kind, length = 0 } = facts;
  const context = await contextOf(node, key, kind === 'array' ? [...path, 0] : path);
  const ref: RefOf<'json'> = { type: 'json', path, context };
  if (kind === 'object' && length > (query.has('force') ? NAMES_FORCED_MAX : NAMES_MAX))
    return { ...facts, ref, canForce: length <= NAMES_FORCED_MAX };
  const to = Math.min(from + CHILDREN_PER_PAGE, length);
  const steps: JsonPath =
    kind === 'object'
      ? ((await jsonFact(node, ['JSON.OBJKEYS'], key, path)) as Buffer[])
          .slice(from, to)
          .map(String)
      : Array.from({ length: to - from }, (_, i) => from + i);
  const rows = await mapInSlices(steps, async (step) => {
    const childPath = [...path, step];
    const child = await describe(node, key, childPath);
    const value =
      child.size > PREVIEW_MAX_BYTES ? child.size : await jsonText(node, key, childPath);
    const childRef = { ...ref, path: childPath };
    return { ...child, step, ref: childRef, value: preview(value), version: versionOf(value) };
  });
  return { ...facts, ref, rows, next: to < length ? String(to) : '' };
}

async function describe(node: Commands, key: Buffer, path: JsonPath) {
  const kind = String(await jsonFact(node, ['JSON.TYPE'], key, path));
  const command = LENGTHS[kind];
  const length = command ? ((await jsonFact(node, [command], key, path)) as number) : undefined;
  return { kind, size: await jsonSize(node, key, path), length };
}

/**
 * An index names another element after an insertion, which may have the same value at the rest of
 * the path. An edit therefore also checks the outermost small array, or element, around the value.
 */
async function contextOf(node: Commands, key: Buffer, path: JsonPath) {
  const first = path.findIndex((step) => typeof step === 'number');
  for (let depth = first; first >= 0 && depth < path.length; depth++) {
    const around = path.slice(0, depth);
    if ((await jsonSize(node, key, around)) <= CONTEXT_MAX_BYTES)
      return { depth, digest: digest(await jsonText(node, key, around)) };
  }
  return undefined;
}
