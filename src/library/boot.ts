/**
 * The two steps that start every server: `readSettings`, and `boot`. The program adds signals, a pid
 * file and V8 flags (cli/serve.ts); the library adds restarts and test helpers (embedded-server.ts).
 */

import { resolve } from 'node:path';
import { commandsOf } from '../app/mode.js';
import { Server } from '../app/server.js';
import type { ServerOptions } from '../app/server-options.js';
import { saveCodeCache } from '../platform/code-cache.js';
import { userLineRules } from '../server/acl/user-lines.js';
import { Config } from '../server/config/config.js';
import { toLatin1 } from '../server/config/config-text.js';
import { type ConfigSources, type FileExtras, loadConfig } from '../server/config/file.js';
import type { ConfigFiles } from '../server/config/host.js';
import type { LogOptions } from '../server/log/log.js';
import { lowerAscii } from '../text/ascii-case.js';
import { HttpPort } from '../web/http-port.js';
import { checkFsync } from './fsync-check.js';

export interface Settings extends FileExtras {
  readonly config: Config;
}

export type BootOptions = Omit<ServerOptions, 'config' | 'freePorts'>;

export interface BootHooks {
  onCreated(server: Server, web: HttpPort): void;
  /** The ports are open, and the data is not loaded yet. */
  onListening(): void | Promise<void>;
}

/** @param warn receives the failures of CONFIG SET @throws ConfigError */
export function readSettings(
  sources: ConfigSources,
  files: ConfigFiles,
  isSentinel = false,
  warn?: (text: string) => void,
): Settings {
  const config = new Config({ workingDirectory: process.cwd(), directories: files, warn });
  const commands = commandsOf({ isSentinel });
  const extras = loadConfig(config, files, sources, {
    isSentinel,
    commandExists: (name) => commands.some((spec) => spec.name === lowerAscii(name)),
    ...userLineRules(commands, config),
  });
  return { config, ...extras };
}

/** The options of the server log that a configuration describes, without syslog. */
export function logOptionsOf(values: Config['values'], isSentinel = false): LogOptions {
  return {
    level: values.loglevel,
    file: values.logfile && resolve(values.dir, values.logfile),
    format: values['log-format'],
    role: isSentinel ? () => 'X' : () => (values.replicaof === null ? 'M' : 'S'),
  };
}

/**
 * Creates a server, opens its ports and loads its data. The caller then calls `begin`, or stops the
 * server after an error.
 * @returns false if a client has shut the server down during the load
 * @throws ConfigError, AclStartError, ListenError, TlsConfigError or LoadError
 */
export async function boot(
  { config, freePorts, renames, roles, sentinel, users }: Settings,
  options: BootOptions,
  hooks: BootHooks,
): Promise<boolean> {
  const { hasFiles = true, isSentinel, keepsProcess = true, log } = options;
  if (hasFiles) checkFsync(config, isSentinel);
  config.onChange(['loglevel'], (now) => void log.setLevel(now.loglevel));
  config.onChange(['log-format'], (now) => void log.setFormat(now['log-format']));
  const onStopped = (exitCode: number) => {
    saveCodeCache();
    options.onStopped?.(exitCode);
  };
  const server = new Server({ ...options, config, freePorts, onStopped });
  const web = new HttpPort(server, keepsProcess);
  for (const { from, to } of renames) server.commands.rename(toLatin1(from), toLatin1(to));
  if (hasFiles) server.sentinel?.configure(sentinel);
  hooks.onCreated(server, web);
  server.acl.loadAtStart(users, roles);
  await server.listen();
  await web.start(freePorts.has('http-port'));
  keepChosenPorts(server, freePorts);
  await hooks.onListening();
  return isSentinel || !hasFiles || server.load();
}

/** Makes the ports that the system has chosen the configured ones. Port 0 then means "disabled" again. */
function keepChosenPorts(server: Server, freePorts: Set<string>): void {
  const { cluster, config, network, port, tlsPort } = server;
  if (cluster && freePorts.has(config.values['tls-cluster'] ? 'tls-port' : 'port'))
    config.force('cluster-port', cluster.busPort);
  if (freePorts.delete('port')) config.force('port', port);
  if (freePorts.delete('tls-port')) config.force('tls-port', tlsPort);
  if (freePorts.delete('synchronous-port')) config.force('synchronous-port', network.groupPort);
}
