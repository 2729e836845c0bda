/**
 * How the data files of a member of a synchronous group record its position. Other servers skip both forms.
 *
 *     RDB    the AUX field `respd-group`             2:<name>:<term>:<offset>:<id>
 *     AOF    an annotation after a turn's commands   #GROUP:2:<name>:<term>:<offset>:<id>\r\n
 *
 * 2 is the format's version. Version 1 has no ID, and is written while the group has none. Term 0 stands for
 * an unknown position, so that no earlier record holds. Commands may follow the last record of a torn AOF. It is
 * then a lower bound, which is safe, because a write is acknowledged only after its record has been written.
 */

/**
 * How far a member's data goes: the latest term whose master it has caught up with, and its replication
 * offset. Offsets are comparable only within one term.
 */
export interface Position {
  readonly term: number;
  readonly offset: number;
}

export interface GroupRecord {
  readonly name: string;
  readonly id: string | undefined;
  /** Undefined if the data has diverged. */
  readonly position: Position | undefined;
}

export const GROUP_AUX_FIELD = 'respd-group';
export const GROUP_ANNOTATION = '#GROUP:';

const RECORD = /^([12]):([\w.-]{1,64}):(\d{1,15}):(\d{1,15})(?::([0-9a-f]{1,64}))?(?:\r\n)?$/;

export function formatGroupRecord({ id, name, position }: GroupRecord): string {
  const fields = `${name}:${position?.term ?? 0}:${position?.offset ?? 0}`;
  return id === undefined ? `1:${fields}` : `2:${fields}:${id}`;
}

/** @returns undefined if the text is malformed, or of another version */
export function parseGroupRecord(text: string): GroupRecord | undefined {
  const [, version, name, term, offset, id] = RECORD.exec(text) ?? [];
  if (name === undefined || (version === '1') !== (id === undefined)) return undefined;
  const position = { term: Number(term), offset: Number(offset) };
  return { name, id, position: position.term === 0 ? undefined : position };
}

/** Whether the IDs of two groups are known, and differ. */
export function idsDiffer(a: string | undefined, b: string | undefined): boolean {
  return a !== undefined && b !== undefined && a !== b;
}

/** The record for data that is not what `record` describes. */
export function asDiverged(record: GroupRecord | undefined): GroupRecord | undefined {
  return record && { ...record, position: undefined };
}
