/**
 * Finds the processes that the command of `respd run` has left behind. Once the command has ended they have
 * another parent, so they are recognized by either of two signs, and their descendants count too:
 *
 * - A variable in their environment. It survives a move to another process group.
 * - They are orphans in the command's process group. This finds those with a filtered environment, and
 *   those that overwrite it with a process title, as Sidekiq and Celery do.
 */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { statFields } from '../../platform/processes.js';
import { trySystem } from '../../platform/try-system.js';

const IS_LINUX = process.platform === 'linux';
const PS_LIMITS = { timeout: 3000, maxBuffer: 64 * 1024 * 1024 };
/** The index of the start time in `statFields`. */
const START_FIELD = 19;

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** This and `startTicks` are 0 except on Linux. */
  readonly session: number;
  readonly startTicks: number;
  hasInEnvironment(text: string): boolean;
}

export class Workers {
  private readonly id = randomUUID();
  private commandPid = 0;
  private startTicks = 0;

  /** The environment for the command. A nested run keeps the IDs of the outer ones. */
  get environment(): NodeJS.ProcessEnv {
    return { ...process.env, RESPD_RUN_ID: (process.env['RESPD_RUN_ID'] ?? '') + this.id };
  }

  onCommandStarted(pid: number): void {
    this.commandPid = pid;
    this.startTicks = fromProc(pid)[0]?.startTicks ?? 0;
  }

  /** Whether any of them may have a connection. True if the system does not list its processes. */
  mayBeConnected(): boolean {
    const all = new Map(trySystem(listProcesses)?.map((one) => [one.pid, one]));
    const self = all.get(process.pid);
    if (self === undefined) return true;
    const isOrphan = ({ group, parent, session }: Process) =>
      (group === self.group || group === this.commandPid) &&
      (parent === 1 || all.get(parent)?.session !== session);
    const recent = [...all.values()].filter(
      (one) => one !== self && one.startTicks >= this.startTicks,
    );
    const own = new Set(recent.filter((one) => isOrphan(one) || one.hasInEnvironment(this.id)));
    for (const { pid } of own) for (const one of recent) if (one.parent === pid) own.add(one);
    return [...own].some(mayHaveSocket);
  }
}

function listProcesses(): Process[] {
  if (IS_LINUX) return readdirSync('/proc').map(Number).filter(Number.isInteger).flatMap(fromProc);
  if (process.platform !== 'darwin') return [];
  // -E appends the environment to the arguments.
  const args = ['-AEww', '-opid=', '-oppid=', '-opgid=', '-ocommand='];
  const output = execFileSync('/bin/ps', args, { ...PS_LIMITS, encoding: 'latin1', stdio: 'pipe' });
  return [...output.matchAll(/^ *(\d+) +(\d+) +(\d+).*/gm)].map(([line, pid, parent, group]) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
    session: 0,
    startTicks: 0,
    hasInEnvironment: (text) => line.includes(text),
  }));
}

/** @returns nothing if the process has ended */
function fromProc(pid: number): Process[] {
  const fields = trySystem(() => statFields(`/proc/${pid}/stat`)) ?? [];
  const [state, parent, group, session] = fields;
  if (state === undefined || state === 'Z') return [];
  const environment = () => readFileSync(`/proc/${pid}/environ`);
  return [
    {
      pid,
      parent: Number(parent),
      group: Number(group),
      session: Number(session),
      startTicks: Number(fields[START_FIELD]),
      hasInEnvironment: (text) => trySystem(environment)?.includes(text) ?? false,
    },
  ];
}

/** The standard streams do not count: they are sockets if Node.js or systemd has provided them. */
function mayHaveSocket({ pid }: Process): boolean {
  const folder = `/proc/${pid}/fd`;
  try {
    const targets = new Map(readdirSync(folder).map((fd) => [fd, readlinkSync(`${folder}/${fd}`)]));
    const streams = ['0', '1', '2'].map((fd) => targets.get(fd));
    return [...targets.values()].some((to) => to.startsWith('socket:') && !streams.includes(to));
  } catch {
    return true;
  }
}
