/**
 * Sends the server log to syslog. Node.js cannot open the Unix datagram socket of syslog(3), so the
 * lines are piped to logger(1). Its portable options give all lines one priority, so there is one
 * process for each. They exit when the server closes their pipes.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import { nextTick } from '../../platform/timers.js';
import { systemErrorText } from '../../text/system-error.js';
import type { Log } from '../api/log.js';
import { WAITING_MAX_BYTES } from './log-output.js';

export interface SyslogOptions {
  readonly ident: string;
  readonly facility: string;
}

type Level = keyof Log;

const LINUX_SOCKET = '/dev/log';
/** systemd signals all processes of a unit at once. An ignored signal stays ignored after exec. */
const LOGGER = `trap '' HUP INT TERM; exec logger "$@"`;
const NOT_FOUND_STATUS = 127;

export class Syslog {
  /** Undefined for a process that could not be started. */
  private readonly pipes = new Map<Level, Socket | undefined>();
  private readonly reported = new Set<string>();

  /** @param warn called once for each cause of lost lines */
  constructor(
    private readonly options: SyslogOptions,
    private readonly warn: (text: string) => void,
  ) {
    // Starting a process takes longer once the data is loaded.
    this.start('notice');
    this.start('warning');
    if (process.platform === 'linux' && !existsSync(LINUX_SOCKET))
      this.report(`${LINUX_SOCKET} does not exist`);
  }

  write(level: Level, message: string): void {
    if (!this.pipes.has(level)) this.start(level);
    const pipe = this.pipes.get(level);
    if (!pipe?.writable) return;
    if (pipe.writableLength > WAITING_MAX_BYTES) this.report('logger is too slow');
    else pipe.write(`${message}\n`);
  }

  private start(level: Level): void {
    const { facility, ident } = this.options;
    const priority = `${facility}.${level === 'verbose' ? 'info' : level}`;
    const failed = (error: unknown) => this.report(`cannot run logger: ${systemErrorText(error)}`);
    this.pipes.set(level, undefined);
    try {
      const args = ['-t', `${ident}[${process.pid}]`, '-p', priority];
      // Detached, so that the terminal's signals do not reach it.
      const child = spawn('/bin/sh', ['-c', LOGGER, 'sh', ...args], {
        detached: true,
        stdio: ['pipe', 'ignore', 'ignore'],
      });
      child.on('error', failed);
      child.on('exit', (code, signal) => {
        if (code === NOT_FOUND_STATUS) this.report('cannot run logger: No such file or directory');
        else this.report(`logger has exited with ${signal ?? code}`);
      });
      child.unref();
      if (child.pid === undefined) return;
      // A broken pipe is reported as the exit.
      this.pipes.set(level, (child.stdin as Socket).on('error', () => {}).unref());
    } catch (error) {
      failed(error);
    }
  }

  private report(cause: string): void {
    if (this.reported.has(cause)) return;
    this.reported.add(cause);
    nextTick(() => this.warn(`Log lines are not reaching syslog: ${cause}.`));
  }
}
