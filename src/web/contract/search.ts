/** The requests and replies of the Search tab. */
import type { Named, Paged, PageRequest, Shown } from './common.js';

export interface IndexListing {
  /** Null if the user may not list them. */
  indexes: Named[] | null;
  /** The values of `cluster-query-scope` and `cluster-query-partial-results`. */
  scope: string;
  allowsPartialResults: boolean;
}

export interface IndexRequest {
  /** In base64url. */
  index: string;
}

export interface SchemaField {
  name: Shown;
  identifier: Shown;
  type: string;
  /** Each is a name, and a value unless it is a flag. */
  options: string[][];
}

export interface IndexInfo {
  name: Shown;
  keyType: string;
  prefixes: Shown[];
  filter: Shown | null;
  fields: SchemaField[];
  documents: number;
  bytes: number;
  isIndexing: boolean;
  /** From 0 to 1. */
  progress: number;
  failures: number;
  lastFailure: (Named & { error: Shown }) | null;
}

export interface SearchRequest extends IndexRequest, PageRequest {
  query?: string;
  vector?: string;
  sort?: string;
  order?: string;
}

export interface DocumentField {
  name: Shown;
  /** Null for binary data, such as a vector. */
  value: Shown | null;
  bytes: number;
}

export interface SearchPage extends Paged {
  total: number;
  offset: number;
  ms: number;
  documents: (Named & { fields: DocumentField[]; moreFields: number })[];
}
