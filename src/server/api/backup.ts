/** The interface of BACKUP: an online backup of the running server. */

export type BackupState =
  'idle' | 'pending' | 'snapshotting' | 'incrementing' | 'sealed' | 'failed';

/** Methods throw a ReplyError if the operation is not possible. */
export interface BackupApi {
  readonly state: BackupState;
  /** The reason for the failure. */
  readonly error: string;
  /** Unix ms; 0 if it has not happened yet. */
  readonly startedMs: number;
  readonly sealedMs: number;
  /** The paths of the files that are final. */
  readonly files: readonly string[];
  start(): void;
  seal(): void;
  abort(): void;
  /** Removes the files of a sealed backup. */
  cleanUp(): void;
}
