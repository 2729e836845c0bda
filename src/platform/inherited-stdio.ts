/**
 * Finds the descriptors that this process has inherited, so that a child can have them too.
 *
 * At startup, Node.js sets close-on-exec on descriptors up to 16, and on those that follow without
 * a gap. Its event loops then fill the free numbers of that range with anonymous inodes and with
 * both ends of their pipes. Everything else there is inherited. So is a pipe that the parent also
 * holds, such as make's jobserver. Only Linux's /proc reveals all this.
 */
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { IS_NODE } from './runtime.js';
import { trySystem } from './try-system.js';

const LAST_MARKED = 16;

interface OpenFile {
  readonly fd: number;
  readonly target: string;
  /** Differs between the two ends of a pipe. */
  readonly mode: number;
}

/** The `stdio` option of `spawn`. Higher descriptors reach a child without being listed. */
export function inheritedStdio(): (number | 'ignore')[] {
  const stdio: (number | 'ignore')[] = [0, 1, 2];
  if (process.platform !== 'linux' || !IS_NODE) return stdio;
  const files = openFiles('self');
  const ofParent = openFiles(process.ppid);
  const isOfNode = ({ mode, target }: OpenFile) =>
    target.startsWith('anon_inode:') ||
    (target.startsWith('pipe:') &&
      files.some((file) => file.target === target && file.mode !== mode) &&
      !ofParent.some((file) => file.target === target));
  for (let fd = stdio.length; fd <= LAST_MARKED || stdio.at(-1) !== 'ignore'; fd++)
    stdio.push(files.some((file) => file.fd === fd && !isOfNode(file)) ? fd : 'ignore');
  return stdio;
}

/**
 * Whether closing the inherited descriptors could be noticed. That is not so for /dev/null, nor for a
 * file that the parent holds open too, such as the lock of `flock`, unless an argument names it.
 */
export function needsInheritedFiles(args: readonly string[]): boolean {
  const inherited = inheritedStdio().slice(3);
  const ofParent = openFiles(process.ppid).filter(({ target }) => target.startsWith('/'));
  const spare = new Set(['/dev/null', ...ofParent.map(({ target }) => target)]);
  return openFiles('self')
    .filter(({ fd }) => inherited.includes(fd))
    .some(({ fd, target }) => !spare.has(target) || args.some((arg) => arg.endsWith(`/fd/${fd}`)));
}

function openFiles(pid: number | 'self'): OpenFile[] {
  const folder = `/proc/${pid}/fd`;
  return (trySystem(() => readdirSync(folder)) ?? []).flatMap((fd) => {
    const link = `${folder}/${fd}`;
    const read = () => ({ fd: Number(fd), target: readlinkSync(link), mode: lstatSync(link).mode });
    return trySystem(read) ?? [];
  });
}
