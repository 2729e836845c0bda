/**
 * A rescue directory takes the AOF when the server must write one, but someone has removed or replaced
 * the configured one. It is laid out like `appenddirname`. Startup reports it, and never loads it.
 */
import { join } from 'node:path';
import type { Disk } from '../../formats/disk.js';
import { trySystem } from '../../platform/try-system.js';

interface Place {
  readonly dir: string;
  readonly appenddirname: string;
}

const prefixOf = ({ appenddirname }: Place): string => `rescue-${appenddirname}-`;

/** The first name that is free. */
export function newRescueName(disk: Disk, place: Place): string {
  for (let number = 1; ; number++) {
    const name = prefixOf(place) + number;
    if (!trySystem(() => disk.isFolder(join(place.dir, name)))) return name;
  }
}

export function rescueNames(disk: Disk, place: Place): string[] {
  const names = trySystem(() => disk.list(place.dir)) ?? [];
  return names.filter((name) => name.replace(/\d+$/, '') === prefixOf(place));
}

/** A warning for each rescue directory. */
export function rescueWarnings(disk: Disk, place: Place): string[] {
  const { appenddirname, dir } = place;
  return rescueNames(disk, place).map(
    (name) =>
      `${join(dir, name)} is from a server whose AOF was moved, deleted or replaced while it ` +
      'ran. It is not loaded, and may be unfinished or out of date. To use it, check it with ' +
      `respd-check-aof, stop the server, and put it in the place of ${appenddirname}. ` +
      'Otherwise delete it.',
  );
}
