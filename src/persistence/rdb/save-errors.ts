/** Redis's log messages for a failed RDB save. */
import type { SaveStep } from '../../formats/snapshot/frames.js';

/** Redis's names for the steps that share one message. */
const OPERATIONS = { write: 'rdbSaveRio', fsync: 'fsync', close: 'fclose' } as const;

/**
 * @param why the system error text
 * @param temporary the temporary file name
 * @param name the final file name
 * @param directory the directory of both
 */
export function saveErrorText(
  step: SaveStep,
  why: string,
  temporary: string,
  name: string,
  directory: string,
): string {
  switch (step) {
    case 'open':
      return (
        `Failed opening the temp RDB file ${temporary} (in server root dir ${directory}) for ` +
        `saving: ${why}`
      );
    case 'rename':
      return (
        `Error moving temp DB file ${temporary} on the final destination ${name} (in server root ` +
        `dir ${directory}): ${why}`
      );
    case 'directory':
      return `Failed to fsync directory while saving DB: ${why}`;
    default:
      return `Write error while saving DB to the disk(${OPERATIONS[step]}): ${why}`;
  }
}
