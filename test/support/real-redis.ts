/**
 * Starts and stops redis-server for tests, on a free port in a temporary folder.
 * Tests state which versions they can be compared with, and are skipped with any other.
 * REDIS_SERVER names the program; otherwise `redis-server` is looked up in PATH.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe } from 'vitest';
import { freePort } from './ports.js';
import { findProgram } from './programs.js';
import { lacks, type Requirement } from './requirements.js';
import { RespClient } from './resp-client.js';
import { execFileSync } from './run-sync.js';

const START_TIMEOUT_MS = 10_000;
const STOP_TIMEOUT_MS = 10_000;
const POLL_MS = 10;
/** Another process may take the free port before redis-server does; then another one is tried. */
const MAX_START_ATTEMPTS = 5;
const MAX_KEPT_OUTPUT_CHARS = 64 * 1024;

/** respd follows Redis 7.2, and the comparisons know how 7.0 differs from it. */
const REDIS_7 = ['7.0', '7.2'];

/** A running redis-server. */
export interface RealRedis {
  readonly port: number;
  readonly pid: number;
  /** Its working folder, where it writes dump.rdb and the like; removed by `stop`. */
  readonly dir: string;
  readonly process: ChildProcess;
  /** What it has logged so far. */
  output(): string;
  connect(): Promise<RespClient>;
  /**
   * Sends `signal` (SIGTERM by default), then SIGKILL if the server hangs, and removes its folder.
   */
  stop(signal?: NodeJS.Signals): Promise<void>;
}

/** The path of redis-server, or undefined when there is none. */
export function findRedisServer(env: NodeJS.ProcessEnv = process.env): string | undefined {
  if (env.REDIS_SERVER) {
    if (existsSync(env.REDIS_SERVER)) return env.REDIS_SERVER;
    throw new Error(`REDIS_SERVER names ${env.REDIS_SERVER}, and there is no such file.`);
  }
  return findProgram('redis-server', env);
}

/** The path of a tool, such as redis-check-aof, of the same installation as redis-server. */
export function findRedisTool(name: string): string | undefined {
  const server = findRedisServer();
  return server && findProgram(name, { PATH: dirname(server) });
}

/** The product and version of the redis-server found, such as 'Redis 7.2.6' or 'Valkey 9.1.0'. */
export function identifyServer(): string | undefined {
  const program = findRedisServer();
  if (program === undefined) return undefined;
  const banner = execFileSync(program, ['--version'], { encoding: 'utf8' });
  return `${/^\S*/.exec(banner)![0]} ${/v=(\S+)/.exec(banner)?.[1] ?? '(unknown version)'}`;
}

/** The version of the redis-server found, such as '7.2.6', or undefined when there is none. */
export function redisVersion(): string | undefined {
  return identifyServer()?.split(' ')[1];
}

/**
 * Starts redis-server and waits until it answers (a -NOAUTH or -LOADING answer counts: it is
 * up). Snapshots are off; later `args` win over the defaults.
 */
export async function startRealRedis(args: readonly string[] = []): Promise<RealRedis> {
  const program = findRedisServer();
  if (program === undefined) {
    throw new Error('No redis-server found: install it, or name it in REDIS_SERVER.');
  }
  for (let attempt = 1; ; attempt++) {
    const redis = await launch(program, await freePort(), args);
    const failure = await whyNotUp(redis);
    if (failure === undefined) return redis;
    const output = redis.output();
    await redis.stop('SIGKILL');
    const portTaken = output.includes('Address already in use');
    if (!portTaken || attempt === MAX_START_ATTEMPTS) {
      throw new Error(`redis-server ${args.join(' ')} ${failure}. It said:\n${output}`);
    }
  }
}

async function launch(program: string, port: number, args: readonly string[]): Promise<RealRedis> {
  const dir = await mkdtemp(join(tmpdir(), 'respd-test-redis-'));
  const own = ['--port', String(port), '--bind', '127.0.0.1', '--dir', dir, '--save', ''];
  const child = spawn(program, [...own, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  const keep = (chunk: Buffer) => {
    output = (output + chunk).slice(-MAX_KEPT_OUTPUT_CHARS);
  };
  child.stdout.on('data', keep);
  child.stderr.on('data', keep);
  const exited = new Promise<void>((resolve) => {
    child.once('exit', () => resolve());
    child.once('error', (error) => {
      output += String(error);
      resolve();
    });
  });
  const killOnExit = () => child.kill('SIGKILL');
  process.once('exit', killOnExit);
  return {
    port,
    pid: child.pid ?? -1,
    dir,
    process: child,
    output: () => output,
    connect: () => RespClient.connect(port),
    async stop(signal = 'SIGTERM') {
      child.kill(signal);
      const hung = sleep(STOP_TIMEOUT_MS, 'hung', { ref: false });
      if ((await Promise.race([exited, hung])) === 'hung') child.kill('SIGKILL');
      await exited;
      process.off('exit', killOnExit);
      await rm(dir, { recursive: true, force: true });
    },
  };
}

/** undefined once the server answers; otherwise what went wrong. */
async function whyNotUp(redis: RealRedis): Promise<string | undefined> {
  const deadline = Date.now() + START_TIMEOUT_MS;
  while (Date.now() < deadline) {
    if (redis.pid === -1) return 'could not be run';
    if (redis.process.exitCode !== null) return `ended with code ${redis.process.exitCode}`;
    if (redis.process.signalCode !== null) return `was ended by ${redis.process.signalCode}`;
    if (await answers(redis)) return undefined;
    await sleep(POLL_MS);
  }
  return `did not answer within ${START_TIMEOUT_MS} ms`;
}

/** False also if another server has taken the port, as far as its reply shows that. */
async function answers({ pid, port }: RealRedis): Promise<boolean> {
  let client: RespClient;
  try {
    client = await RespClient.connect(port);
  } catch {
    return false;
  }
  try {
    const reply = await client.send('INFO', 'server');
    return reply.kind !== 'bulk' || reply.bytes.includes(`process_id:${pid}\r\n`);
  } catch {
    return false;
  } finally {
    client.close();
  }
}

/** @param releases the Redis releases that the tests can be compared with, such as '7.0' or '6' */
export function redisRequirement(releases: readonly string[] = REDIS_7): Requirement {
  const found = identifyServer();
  return {
    isMet: releases.some((release) => found?.startsWith(`Redis ${release}.`)),
    needs:
      `Redis ${releases.join(' or ')} to compare with (found ${found ?? 'no redis-server'}): ` +
      'set REDIS_SERVER to its redis-server, as docs/test-suite.md describes',
    hasOtherRedis: found !== undefined,
  };
}

/**
 * A `describe` whose tests need Redis 7.0 or 7.2. The body runs when tests are collected, even
 * if they are skipped, so start servers in hooks.
 */
export function describeWithRedis(name: string, body: () => void): void {
  describe.skipIf(lacks(redisRequirement()))(name, body);
}

/** Like `describeWithRedis`, for behavior that is the same in Redis 8.8. */
export function describeWithRedis7Or8(name: string, body: () => void): void {
  describe.skipIf(lacks(redisRequirement([...REDIS_7, '8.8'])))(name, body);
}
