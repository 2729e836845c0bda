/**
 * The wire format of `replica-refuse-empty-master`. Before PSYNC, a replica describes its data
 * (replica/data-guard.ts), and the master says whether it has started without it (master/lost-data.ts).
 *
 *     REPLCONF check-history <version>,<id>,<changeOffset>,<changeAgeMs or ->,<canBePromoted>,<isNew>
 *
 * The last two fields are 0 or 1. In version 1, the replica refuses a master that has lost its data. In
 * version 2, it follows that master unless the master yields. An unknown version gets UNKNOWN. Other
 * servers reply with an error, which counts as UNKNOWN too.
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
  /** Whether it follows a master that answers LOST, after saving its data. */
  readonly follows: boolean;
}

/** YIELDING is LOST, from a master that refuses writes and waits to be replaced. */
const VERDICTS = ['OK', 'UNKNOWN', 'LOST', 'YIELDING'] as const;
export type Verdict = (typeof VERDICTS)[number];

/** A version without fields. It only shows whether the master knows the option, which then replies UNKNOWN. */
export const NO_QUESTION = '1';

const FORMAT = /^([12]),(\w{40}),(\d{1,16}),(\d{1,16}|-),([01]),([01])$/;

export function formatCheck(check: HistoryCheck): string {
  const { canBePromoted, changeAgeMs, changeOffset, follows, id, isNew } = check;
  return [
    follows ? 2 : 1,
    id,
    changeOffset,
    changeAgeMs ?? '-',
    Number(canBePromoted),
    Number(isNew),
  ].join();
}

export function parseCheck(text: string): HistoryCheck | undefined {
  const [, version, id, offset, age, canBePromoted, isNew] = FORMAT.exec(text) ?? [];
  if (id === undefined) return undefined;
  const changeAgeMs = age === '-' ? undefined : Number(age);
  return {
    id,
    changeOffset: Number(offset),
    changeAgeMs,
    canBePromoted: canBePromoted === '1',
    isNew: isNew === '1',
    follows: version === '2',
  };
}

export function parseVerdict(line: string): Verdict {
  return VERDICTS.find((verdict) => line === `+${verdict}`) ?? 'UNKNOWN';
}

/** Whether a replica stays detached from a master that has lost its data, until a person decides. */
export function staysDetached({ values }: Config): boolean {
  const value = values['replica-refuse-empty-master'];
  return value === 'restarted' || value === 'history';
}

/** Whether it saves its data and follows such a master, unless a failover replaces that master. */
export function followsAnyway({ values }: Config): boolean {
  return values['replica-refuse-empty-master'] === 'auto';
}
