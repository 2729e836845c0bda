/** Starts the server of a test runner's setup, away from the thread of the tests wherever that is possible. */
import { threadId } from 'node:worker_threads';
import { SETUP_SERVER, takeDateBack } from '../../library/helpers/moved-date.js';
import {
  type CreateServerOptions,
  expectOptions,
  givenOptions,
} from '../../library/own-options.js';
import { createSibling } from './connection.js';
import { guardConnections, useServer } from './connection-guard.js';
import { currentDescriptor, type Hosted, type Plan } from './descriptor.js';
import { needsCallersThread } from './host-program.js';
import { forgetWarnings } from './run-warnings.js';
import { startThread } from './thread.js';

/** The server does not keep the process alive. @throws the errors of `createServer` */
export async function startForTests(options: CreateServerOptions = {}): Promise<Hosted> {
  expectOptions(options);
  const plan: Plan = { kind: 'server', options: { keepsProcess: false, ...givenOptions(options) } };
  if (needsCallersThread(options)) return startHere(plan);
  try {
    return await startThread(plan);
  } catch (error) {
    // Invalid options fail here too, with an error of the exported class.
    const hosted = await startHere(plan);
    process.emitWarning(
      `respd runs in the thread of the tests, because it could not start its own: ${(error as Error).message}`,
      { code: 'RESPD_NO_THREAD' },
    );
    return hosted;
  }
}

async function startHere(plan: Plan): Promise<Hosted> {
  const { startControlled } = await import('../controls/controlled-server.js');
  const server = await startControlled(plan);
  return { descriptor: server.descriptor, close: () => server.close() };
}

/**
 * Starts a server for the tests of this process, sets REDIS_URL and the related variables, and connects the
 * handle of `respd/test` to it. The server ends with the process.
 * @throws the errors of `createServer`
 */
export async function setupTestServer(options: CreateServerOptions = {}): Promise<void> {
  guardConnections();
  if (!claim('RESPD_TEST_OWNER')) return;
  const { descriptor } = await startForTests(options);
  useServer(descriptor);
  process.once('exit', () => forgetWarnings(descriptor));
}

/** Gives this test file a new server from the host that the environment names. */
export async function isolate(): Promise<void> {
  guardConnections();
  if (!claim('RESPD_ISOLATE_OWNER')) return;
  // A worker may run one file after another.
  const worker = globalThis as { respdIsolation?: { root: Hosted['descriptor']; hosted?: Hosted } };
  worker.respdIsolation ??= { root: currentDescriptor() };
  const state = worker.respdIsolation;
  takeDateBack(SETUP_SERVER);
  await state.hosted?.close();
  state.hosted = await createSibling(state.root);
  useServer(state.hosted.descriptor);
}

/**
 * A process or thread that a test starts inherits `--import`, and must use the test's server. A test file
 * that the runner starts needs its own; node:test marks it with NODE_TEST_CONTEXT.
 * @returns whether this thread is to have its own
 */
function claim(variable: string): boolean {
  const context = process.env['NODE_TEST_CONTEXT'] ?? 'main';
  const thread = `${process.pid}.${threadId}`;
  const [ownerContext, owner] = process.env[variable]?.split(' ') ?? [];
  if (ownerContext === context && owner !== thread) return false;
  process.env[variable] = `${context} ${thread}`;
  return true;
}
