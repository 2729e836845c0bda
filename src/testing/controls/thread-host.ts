/** The worker thread's side of remote/thread.ts: starts a server, and closes it on the parent's message. */
import { once } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { LEVELS } from '../../library/caller-log.js';
import { describeError } from '../remote/errors.js';
import { type ThreadData, ThreadEnd, type ThreadMessage } from '../remote/thread.js';
import { startControlled } from './controlled-server.js';

export async function hostInThread(): Promise<void> {
  const { end, hasLog, plan } = workerData as ThreadData;
  const send = (message: ThreadMessage) => parentPort!.postMessage(message);
  const methods = LEVELS.map((level) => [level, (line: string) => send({ level, line })]);
  const log = hasLog ? Object.fromEntries(methods) : undefined;
  process.on('warning', (warning) => send({ warning: describeError(warning) }));
  try {
    const server = await startControlled({ ...plan, options: { ...plan.options, log } });
    send({ descriptor: server.descriptor });
    await once(parentPort!, 'message');
    await server.close();
    Atomics.store(end, 0, ThreadEnd.Closed);
  } catch (error) {
    send({ error: describeError(error as Error) });
    Atomics.store(end, 0, ThreadEnd.Failed);
  }
  Atomics.notify(end, 0);
  // This ends only the thread.
  process.exit();
}
