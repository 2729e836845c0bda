/** A backup that is made while the server runs, as commands see it. */

export type BackupState =
  | 'idle'
  | 'pending'
  | 'snapshotting'
  | 'incrementing'
  | 'sealed'
  | 'failed';

/** What can't be done throws a ReplyError. */
export interface BackupApi {
  readonly state: BackupState;
  /** Why it has failed. */
  readonly error: string;
  /** Unix ms; 0: not yet. */
  readonly startedMs: number;
  readonly sealedMs: number;
  /** Paths of the files that will not change any more. */
  readonly files: readonly string[];
  start(): void;
  seal(): void;
  abort(): void;
  /** Removes the files of one that is sealed. */
  cleanUp(): void;
}
