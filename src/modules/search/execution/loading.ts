/**
 * Reads the content of an FT.SEARCH result from the keyspace: its vector distances, and then the properties of
 * RETURN, or else those of LOAD and the whole document.
 */
import type { Doc } from '../indexing/doc.js';
import { checkLimit } from '../limits.js';
import type { Plan } from '../query/plan.js';
import { bytesOf, textOf, type Value } from '../value.js';
import type { Request, Wanted } from './request.js';

export class Loader {
  /** The properties of RETURN. */
  wanted: Wanted[] | undefined = undefined;
  /** The properties of LOAD. They are sent in addition to the document, and SORTBY can use them. */
  loaded: Wanted[] = [];

  constructor(private readonly request: Request) {}

  /** @param sortName the property of SORTBY @returns null if the key has been deleted or has expired */
  content(
    { distances }: Plan,
    { key }: Doc,
    sortName: string | undefined,
  ): Map<string, Value> | null {
    const { request, wanted } = this;
    if (!request.open(key)) return null;
    const content = new Map<string, Value>();
    for (const [path, byKey] of distances) {
      const name = wanted === undefined ? path : wanted.find((each) => each.path === path)?.name;
      if (name !== undefined && byKey.has(key)) content.set(name, byKey.get(key)!);
    }
    const whole = wanted ? undefined : request.whole();
    // Without RETURN, the sort field comes first, unless the document has it under that name.
    const sorted =
      sortName === undefined || whole?.has(sortName) ? [] : [{ path: sortName, name: sortName }];
    let bytes = 0;
    for (const { path, name } of wanted ?? [...sorted, ...this.loaded]) {
      const value = distances.has(path) ? undefined : this.returned(path, key);
      if (value !== undefined) content.set(name, value);
      checkLimit('bytes in a result', (bytes += bytesOf(value)));
    }
    if (whole !== undefined && content.size === 0 && !request.mayHideFields) return whole;
    for (const [name, value] of whole ?? [])
      if (!content.has(name) && !request.isHidden(name)) content.set(name, value);
    return content;
  }

  /** A property for RETURN. A number is normalized (1.0 becomes 1) unless that would lose digits. */
  returned(path: string, key: string): Value | undefined {
    const { request } = this;
    const value = request.property(path) ?? (path === '__key' ? key : undefined);
    if (typeof value !== 'number') return value;
    const isExact = Math.abs(value) <= Number.MAX_SAFE_INTEGER && Number(textOf(value)) === value;
    return isExact ? value : request.index.text(path);
  }
}
