/**
 * The line with which a process describes itself in a lock file (lock-file.ts):
 *
 *     <pid> <host> <port> <namespace> flock|lease <token> <renewals> <fd> <file ID>
 *
 * `flock` says that it has a kernel lock. Older versions of respd wrote fewer fields.
 */
import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';

export interface HolderAddress {
  /** Must not contain spaces. */
  readonly host: string;
  readonly port: number;
}

export interface LockHolder extends HolderAddress {
  readonly line: string;
  readonly pid: number;
  /** Whether it is known to be on this machine, in the same PID and network namespaces. */
  readonly isLocal: boolean;
  readonly hasKernelLock: boolean;
  readonly token: string | undefined;
  readonly fd: number;
  readonly fileId: string | undefined;
}

interface OwnFacts extends HolderAddress {
  readonly hasKernelLock: boolean;
  readonly token: string;
  readonly renewals: number;
  readonly fd: number;
  readonly fileId: string | undefined;
}

const UNKNOWN_NAMESPACE = 'unknown';

export function holderLine(own: OwnFacts): string {
  const kind = own.hasKernelLock ? 'flock' : 'lease';
  const fields = [process.pid, own.host, own.port, ownNamespace(), kind, own.token, own.renewals];
  if (own.fileId !== undefined) fields.push(own.fd, own.fileId);
  return `${fields.join(' ')}\n`;
}

/** @param text the file's content, of which only the first line counts */
export function parseHolder(text: string): LockHolder | undefined {
  const line = text.split('\n', 1)[0]!;
  const [pid, host = '', port, namespace = ownNamespace(), kind, token, , fd, fileId] =
    line.split(' ');
  if (!(Number(pid) > 0)) return undefined;
  return {
    line,
    pid: Number(pid),
    host,
    port: Number(port),
    isLocal: namespace !== UNKNOWN_NAMESPACE && namespace === ownNamespace(),
    hasKernelLock: kind === 'flock',
    token,
    fd: Number(fd),
    fileId,
  };
}

let namespace: string | undefined;

/** Identifies the machine and its PID and network namespaces. */
function ownNamespace(): string {
  namespace ??= readNamespace();
  return namespace;
}

function readNamespace(): string {
  try {
    const hash = createHash('sha1').update(hostname());
    if (process.platform === 'linux') {
      hash.update(readFileSync('/proc/sys/kernel/random/boot_id'));
      for (const kind of ['pid', 'net']) hash.update(readlinkSync(`/proc/self/ns/${kind}`));
    }
    return hash.digest('hex').slice(0, 16);
  } catch {
    // The runtime's permissions forbid it, or /proc is missing.
    return UNKNOWN_NAMESPACE;
  }
}
