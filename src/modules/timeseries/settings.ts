/** The settings of a series, and their form in its record (keyspace/packing/). */
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import {
  DUPLICATE_POLICIES,
  type DuplicatePolicy,
  type Encoding,
} from '../../server/config/types/timeseries.js';
import type { Time } from './time.js';

export interface Settings {
  readonly encoding: Encoding;
  /** 0 keeps samples forever. */
  retentionMs: Time;
  chunkBytes: number;
  /** Undefined for a series from an old RDB file; `ts-duplicate-policy` then applies. */
  duplicatePolicy: DuplicatePolicy | undefined;
  ignoreMs: Time;
  ignoreDifference: number;
}

const POLICIES = [...DUPLICATE_POLICIES, undefined];

export function packSettings(settings: Settings, out: RecordWriter): void {
  const isCompressed = settings.encoding === 'compressed';
  out.int((POLICIES.indexOf(settings.duplicatePolicy) << 1) | (isCompressed ? 1 : 0));
  out.numeric(settings.retentionMs);
  out.int(settings.chunkBytes);
  out.numeric(settings.ignoreMs);
  out.numeric(settings.ignoreDifference);
}

export function unpackSettings(input: RecordReader): Settings {
  const choices = input.int();
  return {
    encoding: (choices & 1) !== 0 ? 'compressed' : 'uncompressed',
    retentionMs: input.numeric(),
    chunkBytes: input.int(),
    duplicatePolicy: POLICIES[choices >> 1],
    ignoreMs: input.numeric(),
    ignoreDifference: input.numeric() as number,
  };
}
