/**
 * The startup lines of the server log: versions, the source of the configuration, the logo, and how
 * to connect.
 */
import { resolve } from 'node:path';
import { RESPD_VERSION } from '../platform/version.js';
import type { ServerApi } from '../server/api/server.js';
import type { RunRequest } from '../server/config/command-line.js';
import { valueText } from '../server/config/hints.js';
import { elects } from '../server/config/types/group.js';
import { reachableAt } from '../server/network/listeners.js';

/** A package that npx or a script has started is usually not in the user's PATH. */
export const CLIENT_COMMAND = process.env['npm_execpath'] ? 'npx respd cli' : 'respd cli';

export function logStart({ config, log }: ServerApi, request: RunRequest): void {
  const pid = process.pid;
  const version = config.redisVersion;
  log.notice('oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo');
  log.notice(
    `Redis version=${version}, bits=64, commit=00000000, modified=0, pid=${pid}, just ` +
      `started (respd ${RESPD_VERSION} on Node.js ${process.version})`,
  );
  if (
    request.configFile === undefined &&
    request.optionsText === undefined &&
    !request.readsStdin
  ) {
    log.warning(
      'Warning: no config file specified, using the default config. In order to specify a config ' +
        'file use respd /path/to/redis.conf',
    );
  } else {
    log.notice('Configuration loaded');
  }
}

/** Logs the mode and the port, with the logo on a terminal. */
export function logMode({ config: { redisVersion, values }, log, mode }: ServerApi): void {
  const isTerminal = process.stdout.isTTY === true && values.logfile === '';
  const port = values.port || values['tls-port'];
  if (isTerminal || values['always-show-logo']) {
    for (const line of logo(redisVersion, mode, port, process.pid)) log.notice(line);
  } else {
    log.notice(`Running mode=${mode}, port=${port}.`);
  }
}

/** Logs where the data is stored, a group's port for applications, and the `respd cli` command that connects. */
export function logFirstSteps({ config: { values }, log, mode }: ServerApi): void {
  const files = [
    ...(values.appendonly ? [values.appenddirname] : []),
    ...(values.save.length > 0 ? [values.dbfilename] : []),
  ].map((name) => resolve(values.dir, name));
  if (files.length > 0) log.notice(`Data is saved in ${files.join(' and ')}`);
  else if (mode !== 'sentinel')
    log.notice('Persistence is off. Set save or appendonly to keep data across restarts.');
  const groupPort = values['synchronous-port'];
  if (elects(values) && groupPort !== 0)
    log.notice(
      `Applications connect to port ${groupPort} of any member${values['tls-port'] ? ', with TLS' : ''}. It leads to the master.`,
    );
  log.notice(`To type commands: ${CLIENT_COMMAND} ${valueText(clientArguments(values))}`);
}

function clientArguments(values: ServerApi['config']['values']): string[] {
  const {
    bind,
    dir,
    port,
    'tls-ca-cert-file': authority,
    'tls-port': tlsPort,
    unixsocket,
  } = values;
  if (port === 0 && tlsPort === 0) return ['-s', resolve(dir, unixsocket)];
  const host = reachableAt(bind);
  const tls = authority ? ['--tls', '--cacert', resolve(dir, authority)] : ['--tls'];
  return [
    ...(host === '127.0.0.1' ? [] : ['-h', host]),
    '-p',
    String(port || tlsPort),
    ...(port === 0 ? tls : []),
  ];
}

function logo(version: string, mode: string, port: number, pid: number): string[] {
  return [
    '',
    `   ┌──────┐   respd ${RESPD_VERSION}, speaks Redis ${version}`,
    `   │ ▪▪▪▪ │   Running in ${mode} mode`,
    `   │ ▪▪▪▪ │   Port: ${port}`,
    `   └──────┘   PID: ${pid}`,
    '',
  ];
}
