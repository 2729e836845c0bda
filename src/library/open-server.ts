/**
 * The first phase of starting a library server: builds it from the options and makes it listen. The caller
 * then loads the data and starts it.
 */

import { existsSync, mkdirSync } from 'node:fs';
import { commandsOf } from '../app/mode.js';
import { Server } from '../app/server.js';
import { NO_SHELL, ProcessLauncher } from '../persistence/snapshot/process-launcher.js';
import { onDemand } from '../platform/on-demand.js';
import { describePortOwner } from '../platform/port-owner.js';
import { AclStartError } from '../server/acl/acl.js';
import type { CommandSpec } from '../server/api/command.js';
import { ManualClock, RealClock } from '../server/clock/clock.js';
import { DateClock } from '../server/clock/date-clock.js';
import { Config } from '../server/config/config.js';
import { ConfigError } from '../server/config/config-error.js';
import type { DirectiveName, DirectiveOptions } from '../server/config/directives/index.js';
import { nodeFiles } from '../server/config/node-files.js';
import { type Dial, socketDial } from '../server/network/dial.js';
import { ListenError } from '../server/network/listeners.js';
import { systemErrorText } from '../text/system-error.js';
import { HttpPort } from '../web/http-port.js';
import { logOfCaller } from './caller-log.js';
import { HostGuard } from './host-guard.js';
import { idleDirectives, type OwnOptions, readOptions, type StartOptions } from './own-options.js';

/** An internal option: commands that the server has besides the usual ones. */
export const EXTRA_COMMANDS = Symbol('extra commands');

export interface OpenServer {
  readonly server: Server;
  readonly web: HttpPort;
  readonly manual: ManualClock | undefined;
  readonly hasFiles: boolean;
}

/** The extra settings of a server that is a node of a cluster or Sentinel deployment. */
export interface Surroundings {
  /** The prefix of the node's log lines. */
  readonly name: string;
  readonly isSentinel: boolean;
  /** Wraps the function that opens outgoing connections, so that tests can block them. */
  dialBy(sockets: Dial): Dial;
  /** Called when the node has been killed or resumed, so that the traffic held for it is delivered. */
  onStateChanged(): void;
}

/** @throws ConfigError, ListenError or TlsConfigError, in which case nothing is left open */
export async function openServer(
  options: StartOptions & { [EXTRA_COMMANDS]?: readonly CommandSpec[] },
  among?: Surroundings,
): Promise<OpenServer> {
  const { own, directives } = readOptions(options);
  const config = configOf(directives, own);
  const guard = new HostGuard(logOfCaller(own.log, directives.loglevel, among?.name));
  const { log, onError } = guard;
  for (const name of idleDirectives(directives)) {
    log.warning(`${name} has no effect on a server inside another process.`);
  }
  const manual = own.clock === 'manual' ? new ManualClock(own.startMs, onError) : undefined;
  const sockets = socketDial(config, own.keepsProcess);
  const disk = guard.disk();
  // A server without persistence does not prepare for snapshots, so it starts no child process.
  const launcher = new ProcessLauncher({ disk, log }, own.hasFiles ? undefined : NO_SHELL);
  const server = new Server({
    config,
    clock: manual ?? new (own.clock === 'date' ? DateClock : RealClock)(own.keepsProcess, onError),
    log,
    isSentinel: among?.isSentinel,
    commands: [...commandsOf(among ?? {}), ...(options[EXTRA_COMMANDS] ?? [])],
    dial: guard.dial(among?.dialBy(sockets) ?? sockets),
    disk,
    workers: guard.workers(launcher),
    random: own.random,
    debugArena: own.debugArena,
    freePorts: own.freePorts,
    hasFiles: own.hasFiles,
    keepsProcess: own.keepsProcess,
  });
  await server.listen().catch(rethrowWithPortOwner);
  try {
    server.acl.loadAtStart(own.users);
  } catch (error) {
    await server.stop();
    if (!(error instanceof AclStartError)) throw error;
    throw new ConfigError('BAD_VALUE', error.reason, {
      directive: own.users.length > 0 ? 'user' : 'aclfile',
    });
  }
  const web = new HttpPort(server, {
    zeroIsAny: own.freePorts.has('http-port'),
    keepsProcess: own.keepsProcess,
  });
  const open = { server, web, manual, hasFiles: own.hasFiles };
  try {
    await web.start().catch(rethrowWithPortOwner);
  } catch (error) {
    await abandon(open);
    throw error;
  }
  return open;
}

/** Stops the server without saving. */
export async function abandon({ server, web }: OpenServer): Promise<void> {
  await Promise.all([web.stop(), server.stop()]);
}

function rethrowWithPortOwner(error: unknown): never {
  if (error instanceof ListenError && error.code === 'EADDRINUSE' && error.port) {
    const owner = onDemand(describePortOwner)(error.port);
    if (owner !== undefined) {
      const message = `${error.message}. The port is used by ${owner}`;
      // Node.js prints the stack of an uncaught error, which has its own copy of the message.
      error.stack &&= error.stack.replace(error.message, () => message);
      error.message = message;
    }
  }
  throw error;
}

function configOf(directives: DirectiveOptions, own: OwnOptions): Config {
  const files = nodeFiles();
  const config = new Config({ workingDirectory: process.cwd(), directories: files });
  config.initialize('bind', ['127.0.0.1']);
  config.initialize('port', 0);
  config.initialize('save', []);
  // In-process datasets are small, so a full sync is not worth delaying for further replicas.
  config.initialize('repl-diskless-sync-delay', 0);
  for (const [name, value] of Object.entries(directives)) {
    if (value === undefined) continue;
    if (name === 'dir' && typeof value === 'string') createDirectory(value);
    config.initialize(name as DirectiveName, value as never);
  }
  if (config.values['cluster-enabled']) {
    if (config.values.replicaof !== null) {
      throw new ConfigError('CONFLICT', 'not allowed in cluster mode', { directive: 'replicaof' });
    }
    config.force('databases', config.values['cluster-databases']);
  }
  // Without persistence, a full sync should not write an RDB file either.
  if (!own.hasFiles && directives['repl-diskless-load'] === undefined) {
    config.initialize('repl-diskless-load', 'swapdb');
  }
  return config;
}

/** Unlike Redis and the `respd` command, the library creates a missing `dir`. */
function createDirectory(path: string): void {
  try {
    if (!existsSync(path)) mkdirSync(path, { recursive: true });
  } catch (error) {
    throw new ConfigError('BAD_VALUE', systemErrorText(error), { directive: 'dir' });
  }
}
