/** The entry point of a thread or process that hosts a server for others. It is built as dist/respd-host.js. */
import { isMainThread } from 'node:worker_threads';

if (isMainThread) (await import('./directory-host.js')).hostDirectory();
else await (await import('./thread-host.js')).hostInThread();
