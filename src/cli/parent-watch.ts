/**
 * Detects the end of the program that started this process. Package managers and `sh -c` only pass
 * a command on, so their parents are watched too:
 *
 *     python ── npm exec ── sh -c ── respd
 *
 * On Unix, a process gets a new parent as soon as the old one ends. Polling for that is not misled
 * by zombies or reused pids. Windows keeps the old parent's pid, so there the pids are probed.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { processExists, statFields } from '../platform/processes.js';
import { clearInterval, setInterval } from '../platform/timers.js';

const IS_LINUX = process.platform === 'linux';
const IS_WINDOWS = process.platform === 'win32';
/** Other systems have to run `ps`. */
const POLL_MS = IS_LINUX || IS_WINDOWS ? 100 : 1000;
const QUERY_TIMEOUT_MS = 10_000;
const MAX_ANCESTORS = 16;
const WRAPPERS: readonly RegExp[] = [
  /^(\S*\/)?(a|ba|da|k|z)?sh -c /,
  /^(\S*node )?(\S*\/)?(npm|npx|pnpm|yarn)(\.c?js)? /,
  /^\S*cmd(\.exe)?"? (\/\w )*\/c |\\np[mx]-cli\.js/i,
];

interface ProcessFacts {
  readonly parent: number;
  readonly command: string;
  /** Known only on Linux. */
  readonly session?: number;
}

/** Calls `callback` once, when the parent has ended. It does not keep the process alive. */
export function onParentExit(callback: () => void): void {
  const parents = watchedParents();
  const isOrphan = IS_LINUX && parents.some(wasAdopted);
  const timer = setInterval(() => {
    if (!isOrphan && !parents.some(hasEnded)) return;
    clearInterval(timer);
    callback();
  }, POLL_MS).unref();
}

type Parentage = readonly [child: number, parent: number];

function watchedParents(): Parentage[] {
  let pid = process.ppid;
  const parents: Parentage[] = [[process.pid, pid]];
  // PowerShell starts slowly, so it is asked only under a package manager.
  if (IS_WINDOWS && process.env['npm_execpath'] === undefined) return parents;
  while (parents.length < MAX_ANCESTORS) {
    const facts = factsOf(pid);
    if (facts === undefined || !WRAPPERS.some((wrapper) => wrapper.test(facts.command))) break;
    parents.push([pid, facts.parent]);
    pid = facts.parent;
  }
  return parents;
}

/** Whether the real parent ended before the watch began: a session is either inherited or one's own. */
function wasAdopted([child, parent]: Parentage): boolean {
  const own = factsOf(child)?.session ?? child;
  return own !== child && own !== (factsOf(parent)?.session ?? own);
}

function hasEnded([child, parent]: Parentage): boolean {
  if (IS_WINDOWS) return !processExists(parent);
  // A query also fails when descriptors run out. If the child is gone, its own child shows that.
  const current = child === process.pid ? process.ppid : factsOf(child)?.parent;
  return current !== undefined && current !== parent;
}

function factsOf(pid: number): ProcessFacts | undefined {
  try {
    if (!IS_LINUX) return queryFacts(pid);
    const [, parent, , session] = statFields(`/proc/${pid}/stat`).map(Number);
    const command = readFileSync(`/proc/${pid}/cmdline`, 'latin1').replaceAll('\0', ' ');
    return { parent: parent!, command, session };
  } catch {
    return undefined;
  }
}

function queryFacts(pid: number): ProcessFacts | undefined {
  const script = `$p = Get-CimInstance Win32_Process -Filter ProcessId=${pid}; $p.ParentProcessId; $p.CommandLine`;
  const output = execFileSync(
    IS_WINDOWS ? 'powershell.exe' : '/bin/ps',
    IS_WINDOWS ? ['-NoProfile', '-Command', script] : ['-ww', '-oppid=', '-oargs=', `-p${pid}`],
    { encoding: 'latin1', stdio: 'pipe', timeout: QUERY_TIMEOUT_MS, windowsHide: true },
  );
  const match = /^\s*(\d+)\s+(.*)/.exec(output);
  return match === null ? undefined : { parent: Number(match[1]), command: match[2]! };
}
