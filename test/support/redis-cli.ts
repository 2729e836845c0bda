/**
 * Runs respd's client in this process, and the redis-cli of Redis 8.8 (next to its server) as a
 * child, so that tests can compare their output and exit status.
 */
import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { describe } from 'vitest';
import type { Program } from '../../src/cli/client/client-options.js';
import { runClient } from '../../src/cli/client/run-client.js';
import { lacksSuccessors, successorProgram } from './redis-8-valkey.js';

/** Input and output are latin1, so that they are compared byte for byte. */
export interface CliResult {
  readonly status: unknown;
  readonly out: string;
  readonly err: string;
}

export interface CliSetting {
  readonly input?: string;
  /** Whether the standard error of respd's client is a terminal, and its input too if that is given. */
  readonly isTTY?: boolean;
  readonly env?: Record<string, string>;
}

export type Cli = (args: readonly string[], setting?: CliSetting) => Promise<CliResult>;

/** Skipped if there is no Redis 8.8, except in CI. */
export function describeWithRedisCli(title: string, tests: () => void): void {
  describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))(title, tests);
}

export const realCli: Cli = (args, { env = {}, input = '' } = {}) => {
  return new Promise((resolve) => {
    const program = join(dirname(successorProgram('REDIS_8_SERVER')), 'redis-cli');
    const child = execFile(program, args, { encoding: 'latin1', env }, (error, out, err) =>
      resolve({ status: error?.code ?? 0, out, err }),
    );
    child.stdin!.on('error', () => {}).end(input, 'latin1');
  });
};

export async function ownCli(
  args: readonly string[],
  { env = {}, input, isTTY = false }: CliSetting = {},
  program: Program = 'redis-cli',
): Promise<CliResult> {
  const written = { out: '', err: '' };
  const output = (name: keyof typeof written) =>
    new Writable({
      write(bytes: Buffer, _encoding, done) {
        written[name] += bytes.toString('latin1');
        done();
      },
    });
  const stdin = Readable.from([Buffer.from(input ?? '', 'latin1')], { objectMode: false });
  const stdio = {
    stdin: Object.assign(stdin, { isTTY: isTTY && input !== undefined }),
    stdout: output('out'),
    stderr: Object.assign(output('err'), { isTTY }),
    env,
  };
  return { status: await runClient(args, program, stdio), ...written };
}

/** Splits at spaces. A part in single quotes is one argument. */
export function cliArgs(line: string): string[] {
  return [...line.matchAll(/'([^']*)'|[^ ]+/g)].map(([word, quoted]) => quoted ?? word);
}
