/**
 * Runs respd or redis-server as a child process, in a folder that outlives it, for tests that kill
 * a server and inspect its files.
 * The server listens on a Unix socket in its folder, so tests do not compete for ports.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { distFile } from './dist.js';
import { findRedisServer } from './real-redis.js';
import { RespClient } from './resp-client.js';
import { IO_THREADS } from './threads.js';

/** The startup log line of both servers. */
const READY = /ready to accept connections/i;
const KEPT_OUTPUT_CHARS = 256 * 1024;
const PATIENCE_MS = 30_000;

/**
 * I/O threads serve only TCP. Each test process has its own port range, below the ephemeral range.
 */
let portsTaken = 0;
const nextPort = () => 20_000 + (process.pid % 100) * 100 + (portsTaken++ % 100);

/** Connects to a server's Unix socket. */
export function connectTo(path: string): Promise<RespClient> {
  return new Promise((resolve, reject) => {
    const socket = createConnection(path);
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.off('error', reject);
      resolve(new RespClient(socket));
    });
  });
}

/** How a process exited. */
export interface ProcessEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export class ServerProcess {
  /** What it has logged so far. */
  output = '';
  readonly ended: Promise<ProcessEnd>;
  private end: ProcessEnd | undefined = undefined;
  private readonly child: ChildProcess;
  private readonly threadsPort: number | undefined;
  private readonly waiting = new Set<() => void>();

  private constructor(
    command: readonly string[],
    readonly dir: string,
    args: readonly string[],
    env: NodeJS.ProcessEnv = {},
  ) {
    const [program, ...before] = command;
    const own = ['--port', '0', '--unixsocket', this.socket, '--dir', dir];
    if (IO_THREADS > 1 && command.includes(distFile('main.js'))) {
      own.push('--io-threads', `${IO_THREADS}`);
      this.threadsPort = args.includes('--port') ? undefined : nextPort();
      if (this.threadsPort) own.push('--port', `${this.threadsPort}`, '--bind', '127.0.0.1');
    }
    this.child = spawn(program!, [...before, ...own, ...args], {
      cwd: dir,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const keep = (chunk: Buffer) => {
      this.output = (this.output + chunk).slice(-KEPT_OUTPUT_CHARS);
      this.wake();
    };
    this.child.stdout!.on('data', keep);
    this.child.stderr!.on('data', keep);
    const killOnExit = () => this.child.kill('SIGKILL');
    process.once('exit', killOnExit);
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        process.off('exit', killOnExit);
        this.end = { code, signal };
        this.wake();
        resolve(this.end);
      });
      this.child.once('error', (error) => {
        this.output += String(error);
      });
    });
  }

  /** Starts respd. Await `ready` before connecting. */
  static respd(dir: string, ...args: string[]): ServerProcess {
    return new ServerProcess([process.execPath, distFile('main.js')], dir, args);
  }

  /** Starts respd with additional environment variables. */
  static withEnvironment(env: NodeJS.ProcessEnv, dir: string, ...args: string[]): ServerProcess {
    return new ServerProcess([process.execPath, distFile('main.js')], dir, args, env);
  }

  /** Starts respd under a resource limit. @param limit ulimit arguments, such as `-f 100` */
  static limited(limit: string, dir: string, ...args: string[]): ServerProcess {
    const shell = ['/bin/sh', '-c', `ulimit ${limit}; exec "$0" "$@"`];
    return new ServerProcess([...shell, process.execPath, distFile('main.js')], dir, args);
  }

  /** Starts the real redis-server. */
  static redis(dir: string, ...args: string[]): ServerProcess {
    return new ServerProcess([findRedisServer()!], dir, args);
  }

  /** Starts any server that takes Redis's arguments. */
  static other(command: readonly string[], dir: string, ...args: string[]): ServerProcess {
    return new ServerProcess(command, dir, args);
  }

  get pid(): number {
    return this.child.pid ?? -1;
  }

  private get socket(): string {
    return join(this.dir, 's');
  }

  /** Resolves once the server accepts connections. @throws if it exits first */
  async ready(): Promise<this> {
    await this.logs(READY);
    return this;
  }

  /** Resolves once the server log matches. @throws if the server exits first, or on timeout */
  async logs(text: RegExp): Promise<void> {
    let isLate = false;
    const alarm = setTimeout(() => {
      isLate = true;
      this.wake();
    }, PATIENCE_MS);
    while (!text.test(this.output)) {
      if (this.end !== undefined || isLate) {
        const what = isLate ? 'does not say' : `has ended (${JSON.stringify(this.end)}) without`;
        clearTimeout(alarm);
        throw new Error(`The server ${what} ${text}. It has said:\n${this.output}`);
      }
      await new Promise<void>((resolve) => this.waiting.add(resolve));
    }
    clearTimeout(alarm);
  }

  connect(): Promise<RespClient> {
    return this.threadsPort ? RespClient.connect(this.threadsPort) : connectTo(this.socket);
  }

  /** Sends a signal, SIGKILL by default, and waits for the exit. */
  kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<ProcessEnd> {
    this.child.kill(signal);
    return this.ended;
  }

  private wake(): void {
    for (const resolve of this.waiting) resolve();
    this.waiting.clear();
  }
}
