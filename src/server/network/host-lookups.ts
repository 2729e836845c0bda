/**
 * Resolves the host names of other servers, so that names whose lookups time out delay no others.
 *
 * Only getaddrinfo follows the system's settings (hosts file, search domains, nsswitch). It blocks
 * a thread, cannot be cancelled, and Node.js runs two at a time. So all callers share a name's
 * running lookup. If a name still has to wait for long, lookups move to a child process with many
 * threads.
 */
import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { onDemand } from '../../platform/on-demand.js';
import { clearTimeout, setTimeout } from '../../platform/timers.js';
import { LookupProcess } from './lookup-process.js';

/** libuv gives lookups half of its four threads. */
const POOL_LOOKUPS = 2;
const POOL_WAIT_MS = 250;
/** The child process is stopped when it has had no lookup for this long. */
const IDLE_MS = 600_000;

// The thread pool belongs to the process, so all servers share this state.
const running = new Map<string, Promise<LookupAddress[]>>();
/** The lookups that wait for a thread, oldest first. */
const waiting = new Set<() => void>();
let freeThreads = POOL_LOOKUPS;
let child: LookupProcess | undefined;
let idleTimer: NodeJS.Timeout | undefined;

/** Like `dns.lookup` with `all`. */
export function findAddresses(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  const key = `${name} ${options.family} ${options.hints}`;
  return running.getOrInsertComputed(key, () =>
    find(name, options).finally(() => running.delete(key)),
  );
}

/** For the `lookup` option of a socket. */
export const socketLookup: LookupFunction = (name, options, done) => {
  findAddresses(name, options).then(
    (found) => (options.all ? done(null, found) : done(null, found[0]!.address, found[0]!.family)),
    (error) => done(error, []),
  );
};

async function find(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  if (child !== undefined || !(await takeThread()))
    return (await findInChild(name, options)) ?? findInPool(name, options);
  return findInPool(name, options).finally(releaseThread);
}

function findInPool(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  return new Promise((resolve, reject) =>
    dns.lookup(name, { ...options, all: true }, (error, found) =>
      error ? reject(error) : resolve(found),
    ),
  );
}

function findInChild(name: string, options: LookupOptions): Promise<LookupAddress[] | undefined> {
  child ??= new (onDemand(LookupProcess))();
  // A process that has failed can be replaced when the timer fires, so it must not postpone that.
  if (child.isRunning || idleTimer === undefined) {
    clearTimeout(idleTimer);
    idleTimer = setTimeout(stopChild, IDLE_MS).unref();
  }
  return child.find(name, options);
}

function stopChild(): void {
  child?.stop();
  child = undefined;
  idleTimer = undefined;
}

/** @returns false if no thread has become free in time */
async function takeThread(): Promise<boolean> {
  if (freeThreads > 0) {
    freeThreads--;
    return true;
  }
  return new Promise((resolve) => {
    const end = (hasThread = true): void => {
      clearTimeout(timer);
      waiting.delete(end);
      resolve(hasThread);
    };
    const timer = setTimeout(end, POOL_WAIT_MS, false);
    waiting.add(end);
  });
}

function releaseThread(): void {
  const [next] = waiting;
  if (next === undefined) freeThreads++;
  else next();
}
