/**
 * How the data files of a member of a synchronous group record its position. Other servers skip both forms.
 *
 *     RDB    the AUX field `respd-group`             1:<name>:<term>:<offset>
 *     AOF    an annotation after a turn's commands   #GROUP:1:<name>:<term>:<offset>\r\n
 *
 * 1 is the format's version. Term 0 says that the data has diverged, so that no earlier record holds.
 * Commands may follow the last record of a torn AOF. It is then a lower bound, which is safe, because a
 * write is acknowledged only after its record has been written.
 */

export interface GroupRecord {
  readonly name: string;
  readonly term: number;
  readonly offset: number;
}

export const GROUP_AUX_FIELD = 'respd-group';
export const GROUP_ANNOTATION = '#GROUP:';

const RECORD = /^1:([\w.-]{1,64}):(\d{1,15}):(\d{1,15})(?:\r\n)?$/;

export function formatGroupRecord({ name, offset, term }: GroupRecord): string {
  return `1:${name}:${term}:${offset}`;
}

/** @returns undefined if the text is malformed, or of another version */
export function parseGroupRecord(text: string): GroupRecord | undefined {
  const [, name, term, offset] = RECORD.exec(text) ?? [];
  return name === undefined ? undefined : { name, term: Number(term), offset: Number(offset) };
}

/** The record for data that is not what `record` describes. */
export function asDiverged(record: GroupRecord | undefined): GroupRecord | undefined {
  return record && { name: record.name, term: 0, offset: 0 };
}
