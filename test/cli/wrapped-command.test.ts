// @slow
/** Runs commands directly and under `respd run`, and compares their output, status and signals. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { programInPath } from '../support/programs.js';
import { lacks } from '../support/requirements.js';

type Result = Record<'stdout' | 'stderr' | 'status' | 'signal', unknown>;

interface Case {
  /** A line of bash, in which "$@" is the wrapper or nothing. */
  readonly script: string;
  /** Signals the process or its group at the first output. Standard input ends after that. */
  readonly signal?: readonly [NodeJS.Signals, 'process' | 'group'];
  readonly result: Partial<Result>;
}

const WRAPPER = [process.execPath, distFile('main.js'), 'run', '--'];
/** Makes the server close a socket and start the release thread. */
const LOAD = `
  import { readdirSync } from 'node:fs';
  import { Redis } from 'ioredis';
  const { REDIS_URL, SERVER_PID } = process.env;
  const threads = () => readdirSync('/proc/' + SERVER_PID + '/task').length;
  if (REDIS_URL) {
    await new Redis(REDIS_URL).quit();
    const redis = new Redis(REDIS_URL);
    const before = threads();
    await redis.setrange('large', 200e6, 'x');
    await redis.flushall();
    while (threads() === before) await redis.ping();
    await redis.quit();
  }`;

async function run(
  wrapper: readonly string[],
  script: string,
  sent?: Case['signal'],
): Promise<Result> {
  const env = { PATH: process.env['PATH'], NODE: process.execPath, LOAD };
  const child = spawn('bash', ['--norc', '-c', script, 'bash', ...wrapper], {
    detached: true,
    env,
  });
  onTestFinished(() => void child.kill());
  const exited = once(child, 'exit');
  const errors = text(child.stderr);
  let stdout = '';
  for await (const chunk of child.stdout.setEncoding('latin1')) {
    if (stdout === '' && sent)
      process.kill(sent[1] === 'group' ? -child.pid! : child.pid!, sent[0]);
    child.stdin.end();
    stdout += chunk;
  }
  const [status, signal] = await exited;
  return { stdout, stderr: (await errors).replace(/^respd: .*\n/gm, ''), status, signal };
}

function compare(cases: Record<string, Case>): void {
  test.each(Object.entries(cases))('%s', async (_title, { result, script, signal }) => {
    const direct = await run([], script, signal);
    expect(direct).toMatchObject(result);
    expect(await run(WRAPPER, script, signal)).toEqual(direct);
  });
}

describe.skipIf(lacks(programInPath('bash')))('a command under respd run', () => {
  const sleeper = `sh -c 'echo ready; exec sleep 600'`;
  compare({
    'has its arguments, streams and status': {
      script: `printf '\\200' | "$@" sh -c 'cat; printf "[%s]\\n" "$@" >&2; exit 3' sh '' '* x' --help`,
      result: { stdout: '\x80', stderr: '[]\n[* x]\n[--help]\n', status: 3 },
    },
    'ends when its reader does': {
      script: 'set -o pipefail; "$@" yes 2>&1 | head -1',
      result: { stdout: 'y\n', status: 141 },
    },
    'may be missing, with nobody to read the message': {
      script: `trap '' PIPE; set -o pipefail; { yes; "$@" ./missing; } 2>&1 | true`,
      result: { status: 127 },
    },
    'may be impossible to run': { script: '"$@" /dev/null/x 2>/dev/null', result: { status: 126 } },
    'dies of Ctrl-C': {
      script: `exec "$@" ${sleeper}`,
      signal: ['SIGINT', 'group'],
      result: { signal: 'SIGINT' },
    },
    'dies of kill': {
      script: `exec "$@" ${sleeper}`,
      signal: ['SIGTERM', 'process'],
      result: { signal: 'SIGTERM' },
    },
    'survives a hangup with nohup': {
      script: `exec "$@" nohup sh -c 'echo ready; cat; echo done'`,
      signal: ['SIGHUP', 'group'],
      result: { stdout: 'ready\ndone\n', status: 0 },
    },
  });

  describe.skipIf(lacks({ isMet: process.platform === 'linux', needs: 'Linux' }))(
    'on Linux',
    () => {
      compare({
        'gets Ctrl-C in a process group of its own': {
          // `timeout` mishandles a signal that arrives before it sleeps.
          script: `exec "$@" timeout 600 sh -c 'until grep -q sleeping /proc/$PPID/status; do :; done; exec "$@"' sh ${sleeper}`,
          signal: ['SIGINT', 'group'],
          result: { stdout: 'ready\n' },
        },
        'keeps blocking streams': {
          script: `"$@" sh -c 'SERVER_PID=$PPID "$NODE" --input-type=module -e "$LOAD" <&- >&- 2>&- &&
          grep -h flags /proc/self/fdinfo/[012]'`,
          result: { stdout: 'flags:\t02\n'.repeat(3) },
        },
        'gets no descriptor of the server': {
          script: '"$@" ls /proc/self/fd',
          result: { status: 0 },
        },
        'inherits further descriptors': {
          script: `"$@" bash -c 'cat <&9 >&3; ls /proc/self/fd' 3>&2 4>&1 5>&1 9< <(echo nine) 16<&0 17</dev/null 200<&0 | cat`,
          result: { stdout: expect.stringContaining('16\n17\n'), stderr: 'nine\n' },
        },
        "inherits both ends of a pipe, as of make's jobserver": {
          script: `exec 5< <(:) 6>/dev/fd/5; "$@" sh -c 'echo token >&6; head -1 <&5'; exit`,
          result: { stdout: 'token\n' },
        },
      });
    },
  );
});
