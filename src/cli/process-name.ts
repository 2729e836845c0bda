/** The process's name, which `pidof` and `pgrep -x` look for. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';

/** Package managers start the program through a link, or by its file in `bin` or `dist`. */
export function programName(path: string): string {
  const name = basename(path).replace(/\.c?js$/, '');
  return name === 'main' ? 'respd' : name;
}

/**
 * On Linux, the process is named after Node.js, or after the first 15 bytes of its title. Redis
 * keeps the name of its program.
 */
export function setName(name: string): void {
  if (process.platform !== 'linux') return;
  try {
    // Debian's pidof reads the name only if argv[0] has a space. Without a title, joining the
    // arguments gives it one, and `ps` shows the same as before.
    process.title = readFileSync('/proc/self/cmdline', 'utf8').replaceAll('\0', ' ').trimEnd();
    writeFileSync('/proc/thread-self/comm', name);
  } catch {
    // /proc is missing or read-only.
  }
}
