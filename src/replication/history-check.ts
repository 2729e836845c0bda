/**
 * The wire format of `replica-refuse-empty-master`. Before PSYNC, a replica describes its data
 * (replica/data-guard.ts), and the master says whether it has started without it (master/lost-data.ts).
 *
 *     REPLCONF check-history 1,<id>,<changeOffset>,<changeAgeMs or ->,<canBePromoted>,<isNew>
 *
 * The first field is the version, and the last two are 0 or 1. Other servers reply with an error,
 * which counts as UNKNOWN.
 */
import type { Config } from '../server/api/config.js';

export interface HistoryCheck {
  /** The replication ID of the replica's data. */
  readonly id: string;
  /** The offset of the last write that the replica has applied, or else of its sync. */
  readonly changeOffset: number;
  readonly changeAgeMs: number | undefined;
  /** Whether a cluster or Sentinels would promote it. */
  readonly canBePromoted: boolean;
  /** Whether a failover has given it this master, with which it has not synced yet. */
  readonly isNew: boolean;
}

/** YIELDING is LOST, from a master that refuses writes and waits to be replaced. */
const VERDICTS = ['OK', 'UNKNOWN', 'LOST', 'YIELDING'] as const;
export type Verdict = (typeof VERDICTS)[number];

/** A version without fields. It only shows whether the master knows the option, which then replies UNKNOWN. */
export const NO_QUESTION = '1';

const FORMAT = /^1,(\w{40}),(\d{1,16}),(\d{1,16}|-),([01]),([01])$/;

export function formatCheck(check: HistoryCheck): string {
  const { canBePromoted, changeAgeMs, changeOffset, id, isNew } = check;
  return [1, id, changeOffset, changeAgeMs ?? '-', Number(canBePromoted), Number(isNew)].join();
}

export function parseCheck(text: string): HistoryCheck | undefined {
  const [, id, offset, age, canBePromoted, isNew] = FORMAT.exec(text) ?? [];
  if (id === undefined) return undefined;
  const changeAgeMs = age === '-' ? undefined : Number(age);
  return {
    id,
    changeOffset: Number(offset),
    changeAgeMs,
    canBePromoted: canBePromoted === '1',
    isNew: isNew === '1',
  };
}

export function parseVerdict(line: string): Verdict {
  return VERDICTS.find((verdict) => line === `+${verdict}`) ?? 'UNKNOWN';
}

/** Whether the directive has a value with which a replica asks its master. */
export function checksHistory({ values }: Config): boolean {
  return typeof values['replica-refuse-empty-master'] === 'string';
}
