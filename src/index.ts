/**
 * respd as a library: a server inside your own process, for tests and tools.
 *
 *     import { createServer } from 'respd';
 *     const server = await createServer({ port: 0 });
 *     // … connect any Redis client to server.url …
 *     await server.close();
 *
 * Every server has data, clock and log of its own; a process can hold many.
 */

import { Server } from './app/server.js';
import { logOfCaller } from './library/caller-log.js';
import { keepAwake } from './library/keep-awake.js';
import { type CreateServerOptions, idleDirectives, readOptions } from './library/own-options.js';
import { type RespdServer, RunningServer } from './library/running-server.js';
import { AclStartError } from './server/acl/acl.js';
import { ManualClock, RealClock } from './server/clock.js';
import { Config } from './server/config/config.js';
import { ConfigError } from './server/config/config-error.js';
import type { DirectiveName, DirectiveOptions } from './server/config/directives.js';
import { nodeFiles } from './server/config/node-files.js';
import { DateClock } from './server/date-clock.js';
import { ListenError } from './server/network/listeners.js';
import { TlsConfigError } from './server/network/tls/pem-files.js';
import { LoadError } from './server/persistence/loading-data.js';
import { WebFace } from './web/web-face.js';

export type { CreateServerOptions, DirectiveOptions, RespdServer };
export { ConfigError, ListenError, LoadError, TlsConfigError };

const STOPPED = 'a client has ended the server while its data were loaded';

/**
 * Starts a server. Data that were saved in `dir` are loaded if `dir`, `dbfilename`, `save` or
 * `appendonly` are given, before it resolves; without any of them it is empty.
 * @param options every directive of redis.conf by its name (`maxmemory: '100mb'`), and those of its type.
 *   `port: 0` (the default) takes a free port; `bind` is 127.0.0.1 by default.
 * @throws ConfigError for an option that is unknown or has a bad value
 * @throws ListenError when the address can't be listened on
 * @throws TlsConfigError when there is a tls-port, and the certificates can't be used
 * @throws LoadError when there are data that can't be loaded
 */
export function createServer(options: CreateServerOptions = {}): Promise<RespdServer> {
  return keepAwake(() => start(options));
}

async function start(options: CreateServerOptions): Promise<RespdServer> {
  const { own, directives } = readOptions(options);
  const files = nodeFiles();
  const config = new Config({ workingDirectory: process.cwd(), directories: files });
  config.initialize('bind', ['127.0.0.1']);
  config.initialize('port', 0);
  config.initialize('save', []);
  // Data in a process are few, and its replicas don't come in crowds that are worth waiting for.
  config.initialize('repl-diskless-sync-delay', 0);
  for (const [name, value] of Object.entries(directives)) {
    if (value === undefined) continue;
    config.initialize(name as DirectiveName, value as never);
  }
  if (config.values['cluster-enabled']) {
    if (config.values.replicaof !== null) {
      throw new ConfigError('CONFLICT', 'not allowed in cluster mode', { directive: 'replicaof' });
    }
    config.force('databases', 1);
  }
  // Where there are no files, a master's data need none either.
  if (!own.hasFiles && directives['repl-diskless-load'] === undefined) {
    config.initialize('repl-diskless-load', 'swapdb');
  }
  const log = logOfCaller(own.log, directives.loglevel);
  for (const name of idleDirectives(directives)) {
    log.warning(`${name} has no effect on a server inside another process.`);
  }
  const manual = own.clock === 'manual' ? new ManualClock(own.startMs) : undefined;
  const server = new Server({
    config,
    clock: manual ?? new (own.clock === 'date' ? DateClock : RealClock)(own.keepsProcess),
    log,
    random: own.random,
    debugArena: own.debugArena,
    freePorts: own.freePorts,
    hasFiles: own.hasFiles,
    keepsProcess: own.keepsProcess,
  });
  await server.listen();
  try {
    server.acl.loadAtStart(own.users);
  } catch (error) {
    await server.stop();
    if (!(error instanceof AclStartError)) throw error;
    throw new ConfigError('BAD_VALUE', error.reason, {
      directive: own.users.length > 0 ? 'user' : 'aclfile',
    });
  }
  const web = new WebFace(server, {
    zeroIsAny: own.freePorts.has('http-port'),
    keepsProcess: own.keepsProcess,
  });
  try {
    await web.start();
    if (own.hasFiles && !(await server.load())) throw new LoadError(STOPPED, undefined);
  } catch (error) {
    await web.stop();
    await server.stop();
    throw error;
  }
  server.begin();
  return new RunningServer(server, web, manual);
}
