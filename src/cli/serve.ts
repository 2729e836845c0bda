/**
 * From the command line to a running server, in Redis's order: arguments, configuration, daemon,
 * server log, sockets, data. Only src/cli acts on the process: it reads argv, installs signal
 * handlers and calls process.exit.
 *
 * A failed start is clean: one message on standard error (and in the server log, once that is
 * open), exit status 1, and nothing left behind.
 */

import { resolve } from 'node:path';
import { slowCronWhenIdle } from '../app/idle-cron.js';
import type { Server } from '../app/server.js';
import {
  type BootHooks,
  type BootOptions,
  boot,
  logOptionsOf,
  readSettings,
  type Settings,
} from '../library/boot.js';
import { FORM_DEFAULTS } from '../library/form-defaults.js';
import { findInputFiles } from '../library/input-files.js';
import { onDemand } from '../platform/on-demand.js';
import { describePortOwner } from '../platform/port-owner.js';
import { clearInterval, setInterval } from '../platform/timers.js';
import { AclStartError } from '../server/acl/acl.js';
import { RealClock } from '../server/clock/clock.js';
import type { RunRequest } from '../server/config/command-line.js';
import type { Config } from '../server/config/config.js';
import { nodeFiles } from '../server/config/node-files.js';
import { configRewriter } from '../server/config/rewrite.js';
import { warnOfUnsavedSecrets } from '../server/config/secret-files.js';
import type { OpenLog, ServerLog } from '../server/log/log.js';
import { openLog } from '../server/log/log.js';
import { openFileLimit, RESERVED_FILES } from '../server/network/open-files.js';
import { ListenError, LoadError, TlsConfigError } from '../server/startup-errors.js';
import { fileErrorText, systemErrorText } from '../text/system-error.js';
import type { HttpPort } from '../web/http-port.js';
import { reportAddresses } from './addresses-file.js';
import { logFirstSteps, logMode, logStart } from './banner.js';
import { collectAlone } from './collector.js';
import { forgetFlushedCode, inlineMore } from './compiler.js';
import { ConfigInput } from './config-input.js';
import { endBySignal, Failures } from './crash.js';
import { daemonize, filesOfParent, isDaemonChild, notifyParent } from './daemon.js';
import { checkDebugger, keepDebuggerClosed } from './debugger.js';
import { tuneFullCollections } from './full-collections.js';
import { HEAP_GROWTH_PERIOD_MS, limitHeapGrowth } from './heap-growth.js';
import { smallHeapAdvice } from './heap-size.js';
import { isLaunched, joinLauncher } from './launched.js';
import { OomScore } from './oom-score.js';
import { unusedPasswordWarning } from './password-variables.js';
import { PidFile } from './pid-file.js';
import { setProcessTitle } from './process-title.js';
import { showProgress } from './progress.js';
import { applyQuickTls } from './quick-tls.js';
import { dropServerDirectives, sentinelFileRefusal } from './sentinel-start.js';
import { exitWithParent, handleSignals } from './signals.js';
import { Supervisor } from './supervisor.js';
import { warmUp } from './warm-up.js';

/** @throws ConfigError */
export async function serve(request: RunRequest): Promise<void> {
  keepDebuggerClosed();
  collectAlone();
  tuneFullCollections();
  inlineMore();
  forgetFlushedCode();
  const workingDirectory = process.cwd();
  const input = new ConfigInput(nodeFiles(), isDaemonChild() ? await filesOfParent() : undefined);
  const settings = readConfig(request, input);
  const { config, freePorts } = settings;
  const { values } = config;
  if (values.daemonize && !isDaemonChild() && values.supervised === 'no') {
    if (request.exitsWithParent)
      failWithoutLog(
        "--exit-with-parent can't be used with daemonize yes: a daemon has no parent.\n",
      );
    await daemonize(workingDirectory, input.filesRead);
    return;
  }
  const log = openServerLog(config, request);
  const refusal = request.isSentinel ? sentinelFileRefusal(request.configFile) : undefined;
  if (refusal !== undefined) fail(log, refusal);
  if (request.wantsTls)
    await applyQuickTls(config, log, freePorts).catch((error) =>
      fail(log, `--tls can't create its certificate: ${fileErrorText(error) ?? error.message}`),
    );
  fitMaxClients(config, log);
  await new ServerProcess(request, settings, log).start();
}

/** What the program adds to the boot of a server. */
class ServerProcess implements BootHooks {
  private server: Server = undefined!;
  private web: HttpPort = undefined!;
  private failures: Failures | undefined = undefined;
  private readonly pidFile: PidFile;
  private readonly oomScore: OomScore;
  private readonly knowsPorts: boolean;
  private readonly limitHeap = limitHeapGrowth(
    () => this.server.config.values.maxmemory,
    () => this.server.keyspace.meter.usedBytes,
  );

  constructor(
    private readonly request: RunRequest,
    private readonly settings: Settings,
    private readonly log: OpenLog,
  ) {
    this.pidFile = new PidFile(pidFilePath(settings.config), log);
    this.oomScore = new OomScore(settings.config, log);
    this.knowsPorts = settings.freePorts.size === 0;
  }

  async start(): Promise<void> {
    const { limitHeap, log, oomScore, pidFile, request, settings } = this;
    const supervisor = new Supervisor(settings.config.values.supervised, log);
    const options: BootOptions = {
      log,
      clock: new RealClock(),
      configFile: request.configFile,
      isSentinel: request.isSentinel,
      ownsHeap: true,
      refusesUnloggedWrites: true,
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
    // The cron starts only after the load.
    const whileLoading = setInterval(limitHeap, HEAP_GROWTH_PERIOD_MS).unref();
    if (!(await boot(settings, options, this).catch((error) => this.failToBoot(error)))) return;
    clearInterval(whileLoading);
    const { server } = this;
    server.cron.every(HEAP_GROWTH_PERIOD_MS, limitHeap);
    server.begin();
    slowCronWhenIdle(server);
    this.announce();
    const heapAdvice = server.replication.isReplica && !isLaunched() && smallHeapAdvice();
    if (heapAdvice) log.notice(heapAdvice);
    if (!isLaunched()) logFirstSteps(server);
    for (const { kind } of server.network.listeners())
      log.notice(`Ready to accept connections ${kind}`);
    supervisor.ready();
    if (!request.isSentinel) void warmUp(server);
  }

  onCreated(server: Server, web: HttpPort): void {
    const { log, request } = this;
    const { config, warnings } = this.settings;
    this.server = server;
    this.web = web;
    if (request.configFile !== undefined) {
      config.rewriter = configRewriter(request.configFile, config, nodeFiles(), () => ({
        ...server.acl.configuredLines(),
      }));
    }
    warnOfUnsavedSecrets(config, (text) => log.warning(text));
    logStart(server, request);
    if (this.knowsPorts) logMode(server);
    for (const warning of warnings) log.warning(warning);
    this.failures = new Failures(server, log);
    handleSignals(server, log);
    if (request.exitsWithParent) exitWithParent(server);
    process.once('exit', () => server.appendOnly.locks.release());
    showProgress(server, log);
    this.oomScore.apply();
  }

  async onListening(): Promise<void> {
    const { log, request, server } = this;
    if (server.network.listeners().length === 0)
      fail(log, 'Configured to not listen anywhere, exiting.');
    server.config.follow(['proc-title-template', 'port', 'tls-port', 'bind'], () =>
      setProcessTitle(server, request.configFile),
    );
    if (!this.knowsPorts) logMode(server);
    for (const warning of await checkDebugger()) log.warning(warning);
    // The nodes of `respd cluster` are for development, and have an application's environment.
    const unusedPassword = isLaunched() ? undefined : unusedPasswordWarning(server);
    if (unusedPassword !== undefined) log.warning(unusedPassword);
    if (isLaunched()) await joinLauncher(server);
    this.pidFile.write();
    if (request.addressesFile === undefined) notifyParent({ output: '' });
    log.notice('Server initialized');
    this.failures!.isServing = true;
  }

  /** Writes the addresses file, for which a daemon's parent has been waiting. */
  private announce(): void {
    const { addressesFile: path, wantsTls = false } = this.request;
    if (path === undefined) return;
    try {
      notifyParent({ output: onDemand(reportAddresses)(path, this.server, this.web, wantsTls) });
    } catch (error) {
      this.pidFile.remove();
      fail(this.log, `Can't write the addresses file: ${systemErrorText(error)} (${path})`);
    }
  }

  /** The details of an ACL or load error are already in the server log. */
  private failToBoot(error: Error): never {
    const { failures, log } = this;
    if (error instanceof AclStartError) notifyParent(`${error.message}\n`);
    else if (!failures?.isServing) fail(log, startFailure(error, this.settings.config, log));
    else if (error instanceof LoadError) {
      if (error.message.includes('Permission denied'))
        log.warning(ownerAdvice(this.settings.config));
      if (error.lastWords !== undefined) log.warning(error.lastWords);
      notifyParent("Can't load the data. Check the server log.\n");
    } else failures.end(error);
    process.exit(1);
  }
}

/** Data files are closed to other users, so one that root has copied or saved cannot be loaded. */
function ownerAdvice({ values }: Config): string {
  const user = process.getuid?.() ?? 'USER';
  return `The server's user must be able to read its files. If another user has put them there, run as root: chown -R ${user} ${values.dir}`;
}

function readConfig(request: RunRequest, input: ConfigInput): Settings {
  const { configFile, isSentinel, optionsText, readsStdin } = request;
  const defaults = {
    ...(isSentinel && FORM_DEFAULTS.sentinel),
    ...(process.env['RESPD_DEFAULT_PROTECTED_MODE'] === 'no' && FORM_DEFAULTS.container),
  };
  const stdin = readsStdin ? input.readStdin() : undefined;
  const sources = { configFile, defaults, optionsText, stdin };
  const warn = (text: string) => process.stderr.write(`${text}\n`);
  const settings = readSettings(sources, input.files, isSentinel, warn);
  const isOption = (name: string) => new RegExp(`^${name} `, 'im').test(optionsText ?? '');
  findInputFiles(settings, isOption, request.wantsTls);
  process.chdir(settings.config.values.dir);
  if (isSentinel) settings.warnings.push(...dropServerDirectives(settings.config));
  return settings;
}

function openServerLog({ values }: Config, { addressesFile, isSentinel }: RunRequest): OpenLog {
  const { logfile, 'syslog-ident': ident, 'syslog-facility': facility } = values;
  try {
    const log = openLog({
      ...logOptionsOf(values, isSentinel),
      ...(logfile === '' && values.daemonize && isDaemonChild() && { file: '/dev/null' }),
      usesStderr: addressesFile === '-',
      syslog: values['syslog-enabled'] ? { ident, facility } : undefined,
    });
    process.once('exit', () => log.finish());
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

/** The message for a failure to listen, in Redis's wording. */
function startFailure(error: unknown, { values }: Config, log: ServerLog): string {
  if (error instanceof LoadError) return error.message;
  if (error instanceof TlsConfigError) {
    log.warning(error.message);
    return 'Failed to configure TLS. Check logs for more info.';
  }
  if (!(error instanceof ListenError)) throw error;
  if (error.kind === 'unix')
    return `Failed opening Unix socket: ${error.reason} (${resolve(values.unixsocket!)})`;
  if (error.code === 'EADDRINUSE') {
    const option = error.kind === 'tcp' ? '--port' : `--${error.kind}-port`;
    const owner = onDemand(describePortOwner)(error.port!) ?? 'another program';
    log.warning(
      `Port ${error.port} is in use by ${owner}. Stop it, or use another port: ${option} ${error.port! + 1}`,
    );
  } else if (error.kind === 'http') log.warning(`Can't open the HTTP port: ${error.reason}`);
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

function fail(log: ServerLog, message: string): never {
  log.warning(message);
  notifyParent(`${message}\n`);
  process.exit(1);
}

export function failWithoutLog(text: string): never {
  process.stderr.write(text);
  notifyParent(text);
  process.exit(1);
}
