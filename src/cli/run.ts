/**
 * From the command line to a running server, in Redis's order: arguments, configuration, daemon,
 * server log, sockets, data. Only src/cli acts on the process: it reads argv, installs signal
 * handlers and calls process.exit.
 *
 * A failed start is clean: one message on standard error (and in the server log, once that is
 * open), exit status 1, and nothing left behind.
 */

import { slowCronWhenIdle } from '../app/idle-cron.js';
import { commandsOf } from '../app/mode.js';
import { Server } from '../app/server.js';
import type { ServerOptions } from '../app/server-options.js';
import { onDemand } from '../platform/on-demand.js';
import { describePortOwner } from '../platform/port-owner.js';
import { mapUncaughtStacks } from '../platform/stack-trace.js';
import { clearInterval, setInterval } from '../platform/timers.js';
import { REDIS_VERSION, RESPD_VERSION } from '../platform/version.js';
import { AclStartError } from '../server/acl/acl.js';
import { userLineRules } from '../server/acl/user-lines.js';
import { RealClock } from '../server/clock/clock.js';
import { HELP_TEXT, parseCommandLine, type RunRequest } from '../server/config/command-line.js';
import { Config } from '../server/config/config.js';
import { ConfigError, fatalConfigText } from '../server/config/config-error.js';
import { toLatin1 } from '../server/config/config-text.js';
import { type FileExtras, loadConfig } from '../server/config/file.js';
import { nodeFiles } from '../server/config/node-files.js';
import { configRewriter } from '../server/config/rewrite.js';
import type { OpenLog, ServerLog } from '../server/log/log.js';
import { openLog } from '../server/log/log.js';
import { ListenError } from '../server/network/listeners.js';
import { openFileLimit, RESERVED_FILES } from '../server/network/open-files.js';
import { TlsConfigError } from '../server/network/tls/pem-files.js';
import { LoadError } from '../server/persistence/loading/data-loader.js';
import { lowerAscii } from '../text/ascii-case.js';
import { fileErrorText, systemErrorText } from '../text/system-error.js';
import { HttpPort } from '../web/http-port.js';
import { logFirstSteps, logMode, logStart } from './banner.js';
import { collectAlone } from './collector.js';
import { forgetFlushedCode, inlineMore } from './compiler.js';
import { ConfigInput } from './config-input.js';
import { endBySignal, Failures } from './crash.js';
import { daemonize, filesOfParent, isDaemonChild, notifyParent } from './daemon.js';
import { checkDebugger, keepDebuggerClosed } from './debugger.js';
import { keepChosenPorts } from './free-ports.js';
import { HEAP_GROWTH_PERIOD_MS, limitHeapGrowth } from './heap-growth.js';
import { enlargeHeap } from './heap-size.js';
import { isLaunched, joinLauncher } from './launched.js';
import { OomScore } from './oom-score.js';
import { PidFile } from './pid-file.js';
import { setProcessTitle } from './process-title.js';
import { showProgress } from './progress.js';
import { applyQuickTls } from './quick-tls.js';
import { reportAddresses } from './report-addresses.js';
import {
  applySentinelDefaults,
  dropServerDirectives,
  sentinelFileRefusal,
} from './sentinel-start.js';
import { exitWithParent, handleSignals } from './signals.js';
import { runSubprogram } from './subprograms.js';
import { Supervisor } from './supervisor.js';
import { warmUp } from './warm-up.js';

/** The first line has redis-server's format, because programs parse it. */
const VERSION_TEXT =
  `Redis server v=${REDIS_VERSION} sha=00000000:0 malloc=libc bits=64 build=0\n` +
  `respd ${RESPD_VERSION} on Node.js ${process.version}\n`;

/** Runs the program that `args` ask for. */
export async function runCommandLine(args: readonly string[], programName: string): Promise<void> {
  mapUncaughtStacks();
  try {
    await runProgram(args, programName);
  } catch (error) {
    const text = fileErrorText(error);
    if (text === undefined) throw error;
    failWithoutLog(`${text}\n`);
  }
}

async function runProgram(args: readonly string[], programName: string): Promise<void> {
  if (await runSubprogram(args)) return;
  const request = parseCommandLine(args, { workingDirectory: process.cwd(), programName });
  switch (request.mode) {
    case 'version':
      process.stdout.write(VERSION_TEXT);
      return;
    case 'help':
      process.stdout.write(HELP_TEXT);
      return;
    case 'say':
      process.stderr.write(request.text);
      process.exitCode = request.status;
      return;
    case 'run':
      await runServer(request);
  }
}

async function runServer(request: RunRequest): Promise<void> {
  keepDebuggerClosed();
  collectAlone();
  inlineMore();
  forgetFlushedCode();
  const workingDirectory = process.cwd();
  const input = new ConfigInput(nodeFiles(), isDaemonChild() ? await filesOfParent() : undefined);
  const { config, extras } = readConfig(request, input);
  const { values } = config;
  if (values.daemonize && !isDaemonChild() && values.supervised === 'no') {
    if (request.exitsWithParent)
      failWithoutLog(
        "--exit-with-parent can't be used with daemonize yes: a daemon has no parent.\n",
      );
    await daemonize(workingDirectory, input.filesRead);
    return;
  }
  const heapAdvice = request.isSentinel
    ? undefined
    : enlargeHeap(values, workingDirectory, input.filesRead.keys());
  const log = openServerLog(config, request);
  const refusal = request.isSentinel ? sentinelFileRefusal(request.configFile) : undefined;
  if (refusal !== undefined) fail(log, refusal);
  const freePorts = new Set(request.freePorts);
  if (request.wantsTls)
    await applyQuickTls(config, log, freePorts).catch((error) =>
      fail(log, `--tls can't create its certificate: ${fileErrorText(error) ?? error.message}`),
    );
  const pidFile = new PidFile(pidFilePath(config), log);
  const supervisor = new Supervisor(values.supervised, log);
  const oomScore = new OomScore(config, log);
  const options: ServerOptions = {
    config,
    log,
    clock: new RealClock(),
    configFile: request.configFile,
    isSentinel: request.isSentinel,
    freePorts,
    ownsHeap: true,
    executable: process.argv[1],
    supervisedBy: supervisor.kind,
    onCrash: (signal) => endBySignal(signal, log),
    onWorker: (pid) => oomScore.applyToWorker(pid),
    onRole: () => void oomScore.apply(),
    onStopped: (exitCode) => {
      pidFile.remove();
      log.warning('Redis is now ready to exit, bye bye...');
      process.exit(exitCode);
    },
  };
  fitMaxClients(config, log);
  const server = new Server(options);
  const web = new HttpPort(server, { zeroIsAny: freePorts.has('http-port'), keepsProcess: true });
  applyRenames(server, extras);
  orConfigFailure(() => server.sentinel?.configure(extras.sentinel));
  if (request.configFile !== undefined) {
    config.rewriter = configRewriter(request.configFile, config, nodeFiles(), () => ({
      users: server.acl.configuredLines(),
    }));
  }
  logStart(server, request);
  if (request.freePorts === undefined) logMode(server);
  for (const warning of extras.warnings) log.warning(warning);
  if (heapAdvice !== undefined) log.notice(heapAdvice);
  await serve(server, request, { extras, freePorts, log, oomScore, pidFile, supervisor, web });
}

/** What `runServer` has prepared besides the server. */
interface ProcessParts {
  readonly extras: FileExtras;
  readonly freePorts: Set<string>;
  readonly log: OpenLog;
  readonly oomScore: OomScore;
  readonly pidFile: PidFile;
  readonly supervisor: Supervisor;
  readonly web: HttpPort;
}

/** Installs the signal handlers, listens, loads the data, and reports that the server is ready. */
async function serve(server: Server, request: RunRequest, parts: ProcessParts): Promise<void> {
  const { extras, freePorts, log, oomScore, pidFile, supervisor, web } = parts;
  const { config } = server;
  const failures = new Failures(server, log);
  handleSignals(server, log);
  if (request.exitsWithParent) exitWithParent(server);
  process.once('exit', () => server.appendOnly.locks.release());
  showProgress(server, log);
  setProcessTitle(server, request.configFile);
  config.onChange(['proc-title-template', 'port', 'tls-port', 'bind'], () => {
    setProcessTitle(server, request.configFile);
    return undefined;
  });
  loadUsers(server, extras);
  oomScore.apply();
  try {
    await server.listen();
    await web.start();
  } catch (error) {
    fail(log, startFailure(error, config, log));
  }
  if (server.network.listeners().length === 0) {
    fail(log, 'Configured to not listen anywhere, exiting.');
  }
  if (request.freePorts !== undefined) {
    keepChosenPorts(server, web, freePorts);
    setProcessTitle(server, request.configFile);
    logMode(server);
  }
  for (const warning of await checkDebugger()) log.warning(warning);
  if (isLaunched()) await joinLauncher(server);
  pidFile.write();
  if (request.addressesFile === undefined) notifyParent({ output: '' });
  log.notice('Server initialized');
  failures.isServing = true;
  const limitHeap = limitHeapGrowth(
    () => config.values.maxmemory,
    () => server.keyspace.meter.usedBytes,
  );
  // The cron starts only after the load.
  const whileLoading = setInterval(limitHeap, HEAP_GROWTH_PERIOD_MS).unref();
  if (!request.isSentinel && !(await loadData(server, log, failures))) return;
  clearInterval(whileLoading);
  server.cron.every(HEAP_GROWTH_PERIOD_MS, limitHeap);
  server.begin();
  slowCronWhenIdle(server);
  announce(server, request, parts);
  if (!isLaunched()) logFirstSteps(server);
  for (const { kind } of server.network.listeners()) {
    log.notice(`Ready to accept connections ${kind}`);
  }
  supervisor.ready();
  if (!request.isSentinel) void warmUp(server);
}

/** Writes the addresses file, for which a daemon's parent has been waiting. */
function announce(server: Server, request: RunRequest, { log, pidFile, web }: ProcessParts): void {
  const { addressesFile: path, wantsTls = false } = request;
  if (path === undefined) return;
  try {
    notifyParent({ output: onDemand(reportAddresses)(path, server, web, wantsTls) });
  } catch (error) {
    pidFile.remove();
    fail(log, `Can't write the addresses file: ${systemErrorText(error)} (${path})`);
  }
}

/** @returns false if the server was stopped during the load */
async function loadData(server: Server, log: ServerLog, failures: Failures): Promise<boolean> {
  try {
    return await server.load();
  } catch (error) {
    if (!(error instanceof LoadError)) failures.end(error as Error);
    // The details are already in the server log.
    if (error.lastWords !== undefined) log.warning(error.lastWords);
    notifyParent("Can't load the data. Check the server log.\n");
    process.exit(1);
  }
}

function readConfig(
  request: RunRequest,
  input: ConfigInput,
): { config: Config; extras: FileExtras } {
  const { files } = input;
  const config = new Config({
    workingDirectory: process.cwd(),
    directories: files,
    warn: (text) => process.stderr.write(`${text}\n`),
  });
  const commands = commandsOf(request);
  if (request.isSentinel) applySentinelDefaults(config);
  // Set by the container image, where every client comes from another address.
  if (process.env['RESPD_DEFAULT_PROTECTED_MODE'] === 'no')
    config.loadDefault('protected-mode', 'no');
  return orConfigFailure(() => {
    const extras = loadConfig(
      config,
      files,
      {
        configFile: request.configFile,
        stdin: request.readsStdin ? input.readStdin() : undefined,
        optionsText: request.optionsText,
      },
      {
        isSentinel: request.isSentinel,
        commandExists: (name) => commands.some((spec) => spec.name === lowerAscii(name)),
        ...userLineRules(commands, config),
      },
    );
    process.chdir(config.values.dir);
    if (request.isSentinel) extras.warnings.push(...dropServerDirectives(config));
    return { config, extras };
  });
}

/** Exits if `read` throws a ConfigError. */
function orConfigFailure<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    failWithoutLog(fatalConfigText(error, REDIS_VERSION));
  }
}

function openServerLog(config: Config, { addressesFile, isSentinel }: RunRequest): OpenLog {
  const { loglevel, logfile, daemonize: isDaemon } = config.values;
  try {
    const file = logfile === '' && isDaemon && isDaemonChild() ? '/dev/null' : logfile;
    const role = isSentinel ? () => 'X' : () => (config.values.replicaof === null ? 'M' : 'S');
    const usesStderr = addressesFile === '-';
    const { 'syslog-ident': ident, 'syslog-facility': facility } = config.values;
    const log = openLog({
      level: loglevel,
      file,
      usesStderr,
      format: config.values['log-format'],
      role,
      syslog: config.values['syslog-enabled'] ? { ident, facility } : undefined,
    });
    process.once('exit', () => log.finish());
    config.onChange(['loglevel', 'log-format'], (now) => {
      log.setLevel(now.loglevel);
      log.setFormat(now['log-format']);
      return undefined;
    });
    return log;
  } catch (error) {
    failWithoutLog(`Can't open the log file: ${systemErrorText(error)} (${logfile})\n`);
  }
}

/** As in Redis: the configured file, and a default one for daemons. */
function pidFilePath({ values }: Config): string | undefined {
  if (values.pidfile) return values.pidfile;
  return values.daemonize ? '/var/run/redis.pid' : undefined;
}

function applyRenames(server: Server, extras: FileExtras): void {
  for (const { from, to } of extras.renames) {
    const error = server.commands.rename(toLatin1(from), toLatin1(to));
    if (error === undefined) continue;
    process.stderr.write(`rename-command ${from} ${to}: ${error}\n`);
    process.exit(1);
  }
}

/** The message for a failure to listen, in Redis's wording. */
function startFailure(error: unknown, { values }: Config, log: ServerLog): string {
  if (error instanceof LoadError) return error.message;
  if (error instanceof TlsConfigError) {
    log.warning(error.message);
    return 'Failed to configure TLS. Check logs for more info.';
  }
  if (!(error instanceof ListenError)) throw error;
  if (error.kind === 'unix')
    return `Failed opening Unix socket: ${error.reason} (${values.unixsocket})`;
  if (error.code === 'EADDRINUSE') {
    const option = error.kind === 'tcp' ? '--port' : `--${error.kind}-port`;
    const owner = onDemand(describePortOwner)(error.port!) ?? 'another program';
    log.warning(
      `Port ${error.port} is in use by ${owner}. Stop it, or use another port: ${option} ${error.port! + 1}`,
    );
  }
  return `Failed listening on port ${error.port} (${error.kind}), aborting.`;
}

/** Lowers `maxclients` to what the open file limit allows. */
function fitMaxClients(config: Config, log: ServerLog): void {
  const { maxclients } = config.values;
  const limit = openFileLimit();
  const needed = maxclients + RESERVED_FILES;
  if (limit >= needed) return;
  if (limit <= RESERVED_FILES) {
    fail(
      log,
      `Your current 'ulimit -n' of ${limit} is not enough for the server to start. Please increase ` +
        `your open file limit to at least ${needed}. Exiting.`,
    );
  }
  const fitting = limit - RESERVED_FILES;
  config.force('maxclients', fitting);
  log.warning(
    `You requested maxclients of ${maxclients} requiring at least ${needed} max file descriptors.`,
  );
  log.warning(
    `Current maximum open files is ${limit}. maxclients has been reduced to ${fitting} to ` +
      "compensate for low ulimit. If you need higher maxclients increase 'ulimit -n'.",
  );
}

function loadUsers(server: Server, { users }: FileExtras): void {
  try {
    server.acl.loadAtStart(users);
  } catch (error) {
    // It has been logged.
    if (!(error instanceof AclStartError)) throw error;
    notifyParent(`${error.message}\n`);
    process.exit(1);
  }
}

function fail(log: ServerLog, message: string): never {
  log.warning(message);
  notifyParent(`${message}\n`);
  process.exit(1);
}

function failWithoutLog(text: string): never {
  process.stderr.write(text);
  notifyParent(text);
  process.exit(1);
}
