/** The worker thread's side of remote/thread.ts: starts a host, and closes it on the parent's message. */
import { once } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { describeError } from '../remote/errors.js';
import type { ThreadData, ThreadMessage } from '../remote/thread.js';
import { startHost } from './host.js';

export async function hostInThread(): Promise<void> {
  const { plan, hasLog } = workerData as ThreadData;
  const send = (message: ThreadMessage) => parentPort!.postMessage(message);
  const levels = ['debug', 'verbose', 'notice', 'warning'] as const;
  const methods = levels.map((level) => [level, (line: string) => send({ level, line })]);
  const log = hasLog ? Object.fromEntries(methods) : undefined;
  process.on('warning', (warning) => send({ warning: describeError(warning) }));
  try {
    const host = await startHost({ ...plan, options: { ...plan.options, log } });
    send({ descriptor: host.descriptor });
    await once(parentPort!, 'message');
    await host.close();
  } catch (error) {
    send({ error: describeError(error as Error) });
  }
  // This ends only the thread.
  process.exit();
}
