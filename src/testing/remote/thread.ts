/**
 * Runs a host in a worker thread, which ends with the process, after it has saved its data. Messages carry only its start, the server log and its
 * end. Everything else goes through its control port.
 */
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { logOfCaller } from '../../library/caller-log.js';
import { hasFiles } from '../../library/own-options.js';
import { warnApplication } from '../../platform/guarded.js';
import { isTestProcess } from '../../platform/test-process.js';
import type { Log } from '../../server/api/log.js';
import type { Descriptor, Hosted, Plan } from './descriptor.js';
import { type ErrorFields, reviveError } from './errors.js';
import { expectPortable, hostEnvironment, hostProgram } from './host-program.js';

export interface ThreadData {
  readonly plan: Plan;
  readonly hasLog: boolean;
  /** Shared memory, in which the thread sets its `ThreadEnd`. */
  readonly end: Int32Array;
}

export const ThreadEnd = { Running: 0, Closed: 1, Failed: 2 } as const;
/** How long the exit of the process waits for a thread's save. */
const EXIT_TIMEOUT_MS = 60_000;

export type ThreadMessage =
  | { readonly descriptor: Descriptor }
  | { readonly level: keyof Log; readonly line: string }
  | { readonly warning: ErrorFields }
  | { readonly error: ErrorFields };

/** @throws the errors of `createServer` */
export async function startThread(plan: Plan): Promise<Hosted> {
  expectPortable(plan.options);
  const { log: given, ...options } = plan.options;
  const log = logOfCaller(given, undefined);
  const end = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const workerData: ThreadData = { plan: { ...plan, options }, hasLog: given !== undefined, end };
  const worker = new Worker(hostProgram(), {
    workerData,
    env: { ...hostEnvironment(), NODE_NO_WARNINGS: '1' },
    execArgv: [],
  });
  let failure: Error | undefined;
  const exited = new Promise((resolve) => worker.once('exit', resolve));
  const descriptor = await new Promise<Descriptor>((resolve, reject) => {
    worker.on('error', (error: Error) => {
      failure = error;
      warnApplication(`The thread of a respd server has failed: ${error.stack}`);
    });
    worker.on('message', (message: ThreadMessage) => {
      if ('descriptor' in message) resolve(message.descriptor);
      else if ('error' in message) failure = reviveError(message.error);
      else if ('warning' in message) warnApplication(message.warning.message, message.warning.code);
      else {
        try {
          log[message.level](message.line);
        } catch (error) {
          warnApplication(`respd's logger threw an error: ${error}`);
        }
      }
    });
    void exited.then(() => reject(failure ?? new Error('The thread of the server has ended.')));
  });
  if (!(options.keepsProcess ?? !isTestProcess())) worker.unref();
  const atExit = (listener: () => void) => {
    process.once('exit', listener);
    void exited.then(() => process.off('exit', listener));
  };
  // It saves its data, or deletes the temporary files beside its fixture.
  if (hasFiles(options)) atExit(() => closeNow(worker, end));
  if (options.tls) {
    // A thread that ends with the process cannot delete its temporary certificate.
    atExit(() => rmSync(dirname(descriptor.caFile), { recursive: true, force: true }));
  }
  return {
    descriptor,
    async close() {
      worker.ref();
      worker.postMessage('close');
      await exited;
      if (failure !== undefined) throw failure;
    },
  };
}

/** Blocks until the thread has closed its server, because an exiting process has no further turn. */
function closeNow(worker: Worker, end: Int32Array): void {
  worker.postMessage('close');
  Atomics.wait(end, 0, ThreadEnd.Running, EXIT_TIMEOUT_MS);
  if (Atomics.load(end, 0) === ThreadEnd.Closed) return;
  process.stderr.write('respd could not save its data at exit.\n');
  process.exitCode ||= 1;
}
