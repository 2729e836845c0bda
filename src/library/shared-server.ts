/**
 * `sharedServer`: one server per process and name, for dev servers that evaluate modules again after an edit.
 * The registry is a global, because a reload can also load a second copy of respd.
 */

import { isTestProcess } from '../platform/test-process.js';
import { createServer } from './create-server.js';
import type { EmbeddedServer } from './embedded-server.js';
import { setVariables, variablesOf } from './environment.js';
import { holdProcess } from './hold-process.js';
import { type CreateServerOptions, fingerprintOf, givenOptions, isOn } from './own-options.js';
import { saveAtExit } from './save-at-exit.js';
import type { RespdServer } from './server-types.js';

/** Options of `sharedServer` and of the Vite plugin: those of `createServer`, and `name`. */
export interface SharedServerOptions extends CreateServerOptions {
  /** Identifies the server in this process. A server with a name sets no environment variables. */
  name?: string | undefined;
}

interface Entry {
  readonly server: Promise<RespdServer>;
  readonly fingerprint: string;
}

const REGISTRY = Symbol.for('respd.sharedServers');

/**
 * Starts a server on the first call, and returns the same server on later calls until it is closed. Without
 * `name`, each call sets REDIS_URL, REDIS_HOST, REDIS_PORT and REDIS_PASSWORD.
 * @throws the errors of `createServer`
 */
export async function sharedServer(options: SharedServerOptions = {}): Promise<RespdServer> {
  if (typeof options !== 'object' || options === null)
    throw new TypeError("sharedServer() takes options: { name: 'cache' }");
  const { name, ...own } = options;
  const globals = globalThis as { [REGISTRY]?: Map<string | undefined, Entry> };
  globals[REGISTRY] ??= new Map();
  const registry = globals[REGISTRY];
  const fingerprint = fingerprintOf(own);
  const entry = registry.get(name) ?? {
    fingerprint,
    server: start(own, () => registry.get(name) === entry && registry.delete(name)),
  };
  registry.set(name, entry);
  const server = await entry.server;
  if (Object.keys(givenOptions(own)).length > 0 && fingerprint !== entry.fingerprint) {
    process.emitWarning(
      'respd is already running with other options. Restart the process to apply them.',
      {
        code: 'RESPD_OPTIONS_CHANGED',
      },
    );
  }
  if (name === undefined) setVariables(variablesOf(server.url));
  return server;
}

/** @param unregister is called if the server fails to start, and when it is closed */
async function start(options: CreateServerOptions, unregister: () => void): Promise<RespdServer> {
  try {
    const holdsProcess = options.keepsProcess === undefined && !isTestProcess();
    const server = await createServer(holdsProcess ? { ...options, keepsProcess: false } : options);
    const release = holdsProcess ? holdProcess(server as EmbeddedServer) : undefined;
    const endWatch = isOn(options.save) ? saveAtExit(server as EmbeddedServer) : undefined;
    const close = server.close.bind(server);
    server.close = () => {
      unregister();
      release?.();
      return close().finally(endWatch);
    };
    return server;
  } catch (error) {
    unregister();
    throw error;
  }
}
