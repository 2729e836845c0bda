/**
 * What the remaining steps of a pipeline will read of a document. A row gets a copy if the key may change
 * before they run, or if they run on a cluster's coordinator. The methods mirror those of `Request` and `Doc`.
 */
import type { Field } from '../indexing/fields.js';
import { bytesOf, type Value } from '../value.js';

/** Has only the parts that the pipeline reads. */
export interface Copied {
  isMissing?: boolean;
  whole?: Map<string, Value>;
  /** By path. */
  properties?: Map<string, Value>;
  /** By field name. */
  sortKeys?: Map<string, Value>;
  matchedWords?: string[];
}

export class DocumentCopy {
  constructor(
    readonly key: string,
    readonly copied: Copied,
  ) {}

  open(_key: string): boolean {
    return !this.copied.isMissing;
  }

  whole(): Map<string, Value> {
    return this.copied.whole!;
  }

  property(path: string): Value | undefined {
    return this.copied.properties?.get(path);
  }

  sortKey({ spec }: Field): Value | undefined {
    return this.copied.sortKeys?.get(spec.name);
  }
}

export function copiedBytes({ matchedWords, properties, sortKeys, whole }: Copied): number {
  return bytesOf(whole) + bytesOf(properties) + bytesOf(sortKeys) + bytesOf(matchedWords);
}
