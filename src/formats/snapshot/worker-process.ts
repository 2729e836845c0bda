/**
 * The server's side of a snapshot worker process: starting it, feeding it and handling its exit.
 * worker-main.ts is the other side.
 *
 * A worker inherits almost none of the server's environment. It runs in its own session, so that
 * Ctrl-C reaches only the server. Its script is not a file, which a bundled server would not have, but
 * precedes the frames on its standard input.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { parse } from 'node:path';
import type { Readable } from 'node:stream';
import { embeddedFile } from '../../platform/embedded.js';
import { setImmediate } from '../../platform/timers.js';
import { trySystem } from '../../platform/try-system.js';
import { systemErrorText } from '../../text/system-error.js';
import type { FrameInput } from './frame-sink.js';
import { READY, type SaveAnswer } from './frames.js';

/** How a worker has ended. */
export interface WorkerEnd {
  /** The worker's result. Undefined if it exited without reporting one. */
  readonly answer: SaveAnswer | undefined;
  /** The signal that killed it; 0 if none did. */
  readonly signal: number;
  /** For a process that no signal has killed. */
  readonly exitCode?: number;
  /** The end of what a process has written to its standard error. */
  readonly stderr?: string;
}

export interface WorkerProcess {
  readonly pid: number;
  /** Stands for the PID in the name of the temporary file, if the PID is not unique. */
  readonly fileId?: string | undefined;
  /** Its standard input. */
  readonly input: FrameInput;
  /** Kills it with SIGKILL. */
  kill(): void;
}

export interface WorkerEvents {
  /** The worker could not be started. @param why the system error text */
  onFailed(why: string): void;
  /** The worker has opened its file and is ready for data. */
  onReady(): void;
  onEnd(end: WorkerEnd): void;
}

export interface WorkerLauncher {
  /**
   * @returns undefined if the worker cannot be started. `onFailed` is then called asynchronously.
   */
  launch(events: WorkerEvents): WorkerProcess | undefined;
  /** Prepares a fast launch, for when the server may have grown large. */
  prepare(): void;
  /** Releases what `prepare` has set up. */
  stop(): void;
}

/** How many characters of a worker's standard error are kept for the server log. */
export const STDERR_KEPT = 8192;

/** The worker needs only a small heap. */
const NODE_OPTIONS = ['--max-semi-space-size=1', '--max-old-space-size=64', '--v8-pool-size=0'];
/** Minimizes threads and malloc arenas. */
const ENVIRONMENT = { UV_THREADPOOL_SIZE: '1', MALLOC_ARENA_MAX: '1' };
/** The only variables of the server that the worker gets. Windows needs SystemRoot. */
const KEPT_VARIABLES = ['RESPD_INTERNALS', 'RESPD_SIMD', 'SystemRoot', 'TZ'];

/**
 * The worker's working directory. Node.js cannot start in a deleted directory, which the server's
 * may be.
 */
export const WORKER_FOLDER = parse(process.execPath).root;

/** The script is preceded by its length in bytes, padded to this width. */
const LENGTH_DIGITS = 8;
/** Reads the script and runs it. It exits if the server is gone. */
const BOOTSTRAP = [
  "const fs = require('node:fs'), read = (length) => { const bytes = Buffer.alloc(length);",
  'for (let at = 0; at < length; )',
  'try { at += fs.readSync(0, bytes, at, length - at, null) || process.exit(1); }',
  "catch (error) { if (error.code !== 'EAGAIN') throw error; }",
  'return String(bytes); };',
  `const code = read(Number(read(${LENGTH_DIGITS})));`,
  "require('node:vm').runInThisContext('(require => {' + code + '\\n})', 'snapshot-worker')(require);",
].join(' ');

/** The first thing to write to a worker's standard input. */
export function workerScript(): string {
  const script = embeddedFile('build/workers/snapshot.cjs');
  return String(Buffer.byteLength(script)).padStart(LENGTH_DIGITS) + script;
}

/** The arguments for the worker's Node.js. The cron uses them, so they must load no module. */
export const WORKER_ARGUMENTS: readonly string[] = [...NODE_OPTIONS, '-e', BOOTSTRAP];

export function workerEnvironment(): NodeJS.ProcessEnv {
  const env: NodeJS.ProcessEnv = { ...ENVIRONMENT };
  for (const name of KEPT_VARIABLES) {
    const value = process.env[name];
    if (value !== undefined) env[name] = value;
  }
  return env;
}

/** Starts a worker as a child of the server. */
export function spawnWorker(node: string, events: WorkerEvents): WorkerProcess | undefined {
  let child: ChildProcess;
  try {
    child = spawn(node, WORKER_ARGUMENTS, {
      stdio: 'pipe',
      env: workerEnvironment(),
      cwd: WORKER_FOLDER,
      detached: process.platform !== 'win32',
      windowsHide: true,
    });
  } catch (error) {
    setImmediate(() => events.onFailed(systemErrorText(error)));
    return undefined;
  }
  const { pid, stdin: input } = child;
  if (pid === undefined || input === null) {
    child.once('error', (error) => events.onFailed(systemErrorText(error)));
    return undefined;
  }
  follow(child, events);
  input.write(workerScript());
  return { pid, input, kill: () => void child.kill('SIGKILL') };
}

function follow(child: ChildProcess, events: WorkerEvents): void {
  let answer: SaveAnswer | undefined;
  onLines(child.stdout!, (line) => {
    if (line === READY) events.onReady();
    else answer = parseAnswer(line);
  });
  let stderr = '';
  child.stderr!.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-STDERR_KEPT);
  });
  // Ignore stream errors: the 'close' event reports the outcome.
  for (const part of [child, child.stdin!, child.stdout!, child.stderr!])
    part.on('error', () => {});
  child.once('close', (code, name) => {
    const signal = name === null ? 0 : constants.signals[name];
    events.onEnd({ answer, signal, exitCode: code ?? 0, stderr });
  });
}

/** Calls `told` for each complete line. */
export function onLines(stream: Readable, told: (line: string) => void): void {
  let rest = '';
  stream.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!;
    for (const line of lines) told(line);
  });
}

/** @returns undefined if the line is not JSON */
export function parseAnswer(line: string): SaveAnswer | undefined {
  return trySystem(() => JSON.parse(line) as SaveAnswer, SyntaxError);
}
