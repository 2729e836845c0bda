/**
 * In a cluster, the steps after a SORTBY or LIMIT run on the coordinator, which does not have the documents.
 * So a shard sends with each row what those steps will read. The methods mirror those of `Request` and `Doc`.
 */
import type { Field } from '../indexing/fields.js';
import { bytesOf, revived, type Value } from '../value.js';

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
  ) {
    for (const values of [copied.whole, copied.properties]) revived(values ?? null);
  }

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
