/**
 * The server log: Redis's format for terminals and files (tools depend on its wording), Valkey's
 * logfmt, or pino's JSON lines.
 * Pino is loaded only for JSON, because loading it takes a quarter of the startup time.
 *
 *     4711:M 21 Nov 2026 10:15:00.123 * Ready to accept connections tcp
 *
 * The fields are pid, role (M master, S replica, C child, X sentinel), time, level (. debug, -
 * verbose, * notice, # warning) and message. log-output.ts writes the lines.
 */
import { pino } from 'pino';
import { onDemand } from '../../platform/on-demand.js';
import type { Log } from '../api/log.js';
import { LogOutput } from './log-output.js';
import { Syslog, type SyslogOptions } from './syslog.js';

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning' | 'nothing';

const LEVELS = { debug: 20, verbose: 25, notice: 30, warning: 40 };
const MARKS = { debug: '.', verbose: '-', notice: '*', warning: '#' };
const LOGFMT_ROLES: Readonly<Record<string, string>> = {
  M: 'primary',
  S: 'replica',
  C: 'RDB/AOF',
  X: 'sentinel',
};
type LineLevel = keyof typeof LEVELS;
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

export type LogFormat = 'redis' | 'json' | 'legacy' | 'logfmt';

export interface LogOptions {
  level: LogLevel;
  /** A file's path; '' is standard output. */
  file: string;
  /** Whether standard error takes the place of standard output. */
  usesStderr?: boolean;
  format: LogFormat;
  /** Set to send the messages to syslog too. */
  syslog?: SyslogOptions | undefined;
  /** The role's letter. */
  role?: () => string;
}

export interface ServerLog extends Log {
  /** Called before each line, for example to clear a status line from the terminal. */
  beforeLine?: () => void;
  setLevel(level: LogLevel): void;
  setFormat(format: LogFormat): void;
}

/** A server log that writes to a file or standard output. */
export interface OpenLog extends ServerLog {
  /** Makes a last attempt to write buffered lines. Called at process exit. */
  finish(): void;
}

/** Opens the server log. @throws Error if the file cannot be opened for writing */
export function openLog(options: LogOptions): OpenLog {
  const { file, role = () => 'M' } = options;
  let { format } = options;
  const output = new LogOutput(file, (text) => log.warning(text), options.usesStderr);
  const syslog =
    options.syslog && new (onDemand(Syslog))(options.syslog, (text) => log.warning(text));
  const write = (text: string) => {
    log.beforeLine?.();
    output.write(text);
  };
  let threshold = thresholdOf(options.level);
  let json: ReturnType<typeof jsonLogger> | undefined;
  const line = (level: LineLevel, message: string) => {
    if (LEVELS[level] < threshold) return;
    syslog?.write(level, message);
    if (format === 'json') {
      json ??= jsonLogger(write);
      json[level](message);
    } else if (format === 'logfmt') write(logfmtLine(role(), level, message));
    else write(`${process.pid}:${role()} ${redisTime(new Date())} ${MARKS[level]} ${message}\n`);
  };
  const log: OpenLog = {
    debug: (message) => line('debug', message),
    verbose: (message) => line('verbose', message),
    notice: (message) => line('notice', message),
    warning: (message) => line('warning', message),
    setLevel(level) {
      threshold = thresholdOf(level);
    },
    setFormat(wanted) {
      format = wanted;
    },
    finish: () => output.finish(),
  };
  return log;
}

function logfmtLine(role: string, level: LineLevel, message: string): string {
  return (
    `pid=${process.pid} role=${LOGFMT_ROLES[role]} timestamp="${redisTime(new Date())}" ` +
    `level=${level} message=${JSON.stringify(message)}\n`
  );
}

function thresholdOf(level: LogLevel): number {
  return level === 'nothing' ? Number.POSITIVE_INFINITY : LEVELS[level];
}

/** The caller filters by level, so this logger accepts everything. */
function jsonLogger(write: (text: string) => void) {
  const options = {
    base: { pid: process.pid },
    level: 'debug',
    customLevels: LEVELS,
    useOnlyCustomLevels: true,
  } as const;
  return onDemand(pino)(options, { write });
}

/** `21 Nov 2026 10:15:00.123`, local time. */
export function redisTime(date: Date): string {
  const two = (n: number) => String(n).padStart(2, '0');
  const day = `${two(date.getDate())} ${MONTHS[date.getMonth()]} ${date.getFullYear()}`;
  const time = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  return `${day} ${time}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}
