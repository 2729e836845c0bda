/** Finds the process that listens on a TCP port. It blocks the event loop, so it is only for a start that has failed. */

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { trySystem } from './try-system.js';

const QUERY_TIMEOUT_MS = 3000;
const TCP_LISTEN = '0A';

interface Owner {
  readonly pid: number;
  readonly name: string;
}

/**
 * The listening processes as text, such as `redis-server (pid 812)`. Undefined if the system does not reveal them,
 * as for those of other users or containers. Arguments are left out, because they can contain passwords.
 */
export function describePortOwner(port: number): string | undefined {
  const find = FINDERS[process.platform] ?? fromLsof;
  const owners = trySystem(() => find(port)) ?? [];
  const texts = owners.map(({ name, pid }) => `${name.replace(/\p{Cc}/gu, '?')} (pid ${pid})`);
  return [...new Set(texts)].join(' and ') || undefined;
}

const FINDERS: Partial<Record<NodeJS.Platform, (port: number) => Owner[]>> = {
  linux: fromProc,
  win32: fromNetstat,
};

function fromProc(port: number): Owner[] {
  const sockets = new Set<string>();
  for (const table of ['tcp', 'tcp6']) {
    const text = trySystem(() => readFileSync(`/proc/net/${table}`, 'latin1')) ?? '';
    for (const line of text.split('\n')) {
      const [, local = '', , state, , , , , , inode] = line.trim().split(/\s+/);
      if (state === TCP_LISTEN && Number.parseInt(local.slice(-4), 16) === port)
        sockets.add(`socket:[${inode}]`);
    }
  }
  if (sockets.size === 0) return [];
  const hasSocket = (pid: string): boolean =>
    (trySystem(() => readdirSync(`/proc/${pid}/fd`)) ?? []).some((fd) =>
      trySystem(() => sockets.has(readlinkSync(`/proc/${pid}/fd/${fd}`))),
    );
  return readdirSync('/proc')
    .filter((entry) => /^\d+$/.test(entry) && hasSocket(entry))
    .map((pid) => ({ pid: Number(pid), name: programOf(pid) }));
}

/** `comm` is cut after 15 bytes, which leaves only a directory of a title such as redis-server's. */
function programOf(pid: string): string {
  return basename(readFileSync(`/proc/${pid}/cmdline`, 'utf8').split(/[\0 ]/, 1)[0]!);
}

function fromLsof(port: number): Owner[] {
  const output = outputOf('lsof', '-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fpc');
  return [...output.matchAll(/^p(\d+)\nc(.*)/gm)].map(([, pid, name]) => ({
    pid: Number(pid),
    name: name!,
  }));
}

/** The state column is translated, so a listener is recognized by its remote port 0. */
function fromNetstat(port: number): Owner[] {
  const listener = new RegExp(`^\\s*TCP\\s+\\S+:${port}\\s+\\S+:0\\s.*\\s(\\d+)\\s*$`, 'gm');
  return [...outputOf('netstat', '-ano').matchAll(listener)].map(([, pid]) => {
    const task = outputOf('tasklist', '/fi', `PID eq ${pid}`, '/fo', 'csv', '/nh');
    return { pid: Number(pid), name: /^"(.*?)"/.exec(task)?.[1] ?? 'a process' };
  });
}

function outputOf(program: string, ...args: string[]): string {
  return execFileSync(program, args, {
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: QUERY_TIMEOUT_MS,
    windowsHide: true,
  });
}
