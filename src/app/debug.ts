/**
 * The effects of DEBUG on a server: switches, sleep and deliberate crashes. The command is in
 * commands/server/debug.
 */

import { sleepSync } from '../platform/sleep.js';
import type { Call } from '../server/api/call.js';
import type { ClientRegistry } from '../server/api/client.js';
import type { Config } from '../server/api/config.js';
import type { Log } from '../server/api/log.js';
import type { CrashCause, DebugSwitches, InfoApi } from '../server/api/server.js';
import type { Cron } from '../server/cron.js';
import { writeBugReport } from './bug-report.js';

/** The signal with which a crashed process ends. */
export type CrashSignal = 'SIGSEGV' | 'SIGABRT';

export interface DebugParts {
  readonly call: Call;
  readonly clients: ClientRegistry;
  readonly config: Config;
  readonly cron: Cron;
  readonly info: InfoApi;
  readonly log: Log;
  /** Ends the process, after the crash report. */
  onCrash(signal: CrashSignal): void;
}

export class ServerDebug implements DebugSwitches {
  activeExpire = true;

  constructor(private readonly parts: DebugParts) {}

  get cronPaused(): boolean {
    return this.parts.cron.paused;
  }

  set cronPaused(paused: boolean) {
    this.parts.cron.paused = paused;
  }

  sleep(ms: number): void {
    sleepSync(ms);
  }

  crash(cause: CrashCause): void {
    this.report(cause);
    this.parts.onCrash(cause.kind === 'signal' ? cause.signal : 'SIGABRT');
  }

  /** Writes a crash report to the server log. */
  report(cause: CrashCause): void {
    const { call, clients, config, info, log } = this.parts;
    writeBugReport(cause, {
      log,
      info,
      clients,
      detailed: config.values['crash-log-enabled'],
      hidesData: config.values['hide-user-data-from-log'],
      current: { client: call.client, args: call.args },
    });
  }
}
