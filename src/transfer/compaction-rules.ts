/** RESTORE does not link time series, so a copy of one has no compaction rules. */
import { RdbType } from '../formats/rdb/format.js';
import type { Reply } from '../server/network/link.js';

/** A module's payload starts with a length byte and the name of its type, in 6 bits per character. */
export function isTimeSeries(payload: Buffer): boolean {
  return payload[0] === RdbType.Module2 && payload.toString('base64url', 2, 8) === 'TSDB-TYP';
}

/** @param info a reply of TS.INFO @returns whether the series is the source or the target of a rule */
export function hasCompactionRule(info: readonly Reply[]): boolean {
  return info.some(
    (name, i) =>
      i % 2 === 0 && /^(rules|sourceKey)$/.test(String(name)) && String(info[i + 1] ?? ''),
  );
}

/** @param count the exported series that have a rule */
export function rulesWarning(count: number): string | undefined {
  if (count === 0) return undefined;
  return `The file lacks the compaction rules of ${count} time series. After an import, create them again with TS.CREATERULE.`;
}
