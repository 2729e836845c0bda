/**
 * A child process that runs many host name lookups at once. A running process cannot enlarge its
 * own thread pool, and its worker threads share that pool. The child ends with its parent, and does
 * not keep it alive.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { getDefaultResultOrder, type LookupAddress, type LookupOptions } from 'node:dns';
import { parse } from 'node:path';
import { IS_NODE, isPackagedApplication } from '../../platform/runtime.js';

/** Further lookups wait for one of these. libuv needs twice as many threads. */
const LOOKUPS_MAX = 64;
/** It kills itself because a normal exit would wait for the running lookups. */
const SCRIPT = `
process.title = 'respd-lookups';
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', async ({ id, name, options }) => {
  try {
    process.send({ id, found: await require('node:dns/promises').lookup(name, options) });
  } catch (error) {
    process.send({ id, error: { ...error, message: error.message } });
  }
});`;

interface Answer {
  readonly id: number;
  readonly found?: LookupAddress[];
  readonly error?: NodeJS.ErrnoException;
}

export class LookupProcess {
  private child = start();
  private readonly pending = new Map<number, (answer: Answer) => void>();
  private nextId = 0;

  constructor() {
    this.child?.on('message', (answer: Answer) => this.pending.get(answer.id)?.(answer));
    for (const event of ['error', 'disconnect']) this.child?.on(event, () => this.stop());
    this.child?.unref();
    this.child?.channel?.unref();
  }

  get isRunning(): boolean {
    return this.child?.connected === true;
  }

  /** @returns undefined if the process could not be started, or has ended */
  async find(name: string, options: LookupOptions): Promise<LookupAddress[] | undefined> {
    if (!this.isRunning) return undefined;
    const id = this.nextId++;
    const { error, found } = await new Promise<Answer>((resolve) => {
      this.pending.set(id, resolve);
      this.child!.send({ id, name, options: { ...options, all: true } });
    });
    this.pending.delete(id);
    if (error !== undefined) throw Object.assign(new Error(), error);
    return found;
  }

  stop(): void {
    if (this.isRunning) this.child!.disconnect();
    this.child = undefined;
    for (const [id, resolve] of this.pending) resolve({ id });
  }
}

function start(): ChildProcess | undefined {
  if (!IS_NODE || isPackagedApplication()) return undefined;
  try {
    const order = `--dns-result-order=${getDefaultResultOrder()}`;
    return spawn(process.execPath, [order, '-e', SCRIPT], {
      // The resolver has variables of its own, such as RES_OPTIONS.
      env: { ...process.env, NODE_OPTIONS: '', UV_THREADPOOL_SIZE: String(2 * LOOKUPS_MAX) },
      cwd: parse(process.execPath).root,
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      windowsHide: true,
    });
  } catch {
    return undefined;
  }
}
