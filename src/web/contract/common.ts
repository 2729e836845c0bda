/** The types that the requests and replies of several views share. */

/** Bytes in JSON: a string if they are valid UTF-8. */
export type Shown = string | { hex: string };

export interface Named {
  /** The bytes of the name in base64url, by which requests identify it. */
  key: string;
  name: Shown;
}

export type Compression = 'gzip' | 'zlib';

/** The start of a value in a table. `start` is missing if the value was too large to be read. */
export interface Preview {
  size: number;
  start?: Shown;
  isCut: boolean;
  compression?: Compression;
}

/** A query parameter that counts only by its presence. */
export type Flag = 1;

export interface DatabaseRequest {
  /** The default is database 0. */
  db?: string;
}

export interface KeyRequest extends DatabaseRequest {
  /** In base64url. */
  key: string;
}

export interface PageRequest {
  /** Missing or empty for the first page, and then the reply's `next` or `cursor`. */
  cursor?: string;
}

export interface Paged {
  /** The cursor of the next page; empty on the last. */
  next: string;
}

export type Empty = Record<never, never>;

/** The body of every response with an error status. */
export interface ErrorReply {
  error: string;
}
