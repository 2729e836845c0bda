/**
 * Versions detect that another client has changed a value since the web UI showed it. A version is
 * a digest of the value, or only its size if it was too large to be read.
 */
import { createHash } from 'node:crypto';
import type { Preview } from '../../contract/common.js';
import type { Version } from '../../contract/values.js';
import { HttpError } from '../../http.js';
import { MEMBER_SHOWN, shown } from '../../shown.js';
import { compressionOf } from './decompress.js';

export function digest(...values: readonly Buffer[]): string {
  const hash = createHash('sha256');
  for (const value of values) hash.update(`${value.length}:`).update(value);
  return hash.digest('base64url');
}

/** @param value the bytes, or only their size */
export function versionOf(value: Buffer | number): Version {
  return typeof value === 'number' ? value : digest(value);
}

/** @param value the bytes, or only their size */
export function preview(value: Buffer | number): Preview {
  if (typeof value === 'number') return { size: value, isCut: true };
  const isCut = value.length > MEMBER_SHOWN;
  const start = shown(value.subarray(0, MEMBER_SHOWN), isCut);
  const compression = typeof start === 'string' ? undefined : compressionOf(value);
  return { size: value.length, start, isCut, compression };
}

export function changed(): HttpError {
  return new HttpError(
    409,
    'Another client has changed or deleted this value. Refresh to see its current state.',
  );
}
