/** Changes the group of a file. Node.js cannot look up a group by name, so chgrp(1) does that. */
import { spawnSync } from 'node:child_process';
import { chownSync } from 'node:fs';
import { systemErrorText } from '../../text/system-error.js';

const SAME_OWNER = -1;

/** @param group a name or a number @returns the reason if it failed */
export function changeGroup(path: string, group: string): string | undefined {
  if (/^\d+$/.test(group)) {
    try {
      chownSync(path, SAME_OWNER, Number(group));
      return undefined;
    } catch (error) {
      return systemErrorText(error);
    }
  }
  const { error, status, stderr } = spawnSync('chgrp', ['--', group, path], { encoding: 'utf8' });
  if (error) return `cannot run chgrp (${systemErrorText(error)}); give the group's number`;
  return status === 0 ? undefined : stderr.trim();
}
