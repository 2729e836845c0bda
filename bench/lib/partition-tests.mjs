/** Runs tests of test/partitions as a child process, for the figures that they leave in their `meta`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { redisCommand } from './servers.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const REPORT = `${ROOT}build/group-faults.json`;

export const NO_NAMESPACE =
  'Not measured. It needs `unshare --user --net`, and `ip` and `nft` in PATH.';

/**
 * @template Meta
 * @param {string[]} filters vitest's arguments for tests of one file
 * @param {Record<string, string>} variables
 * @returns {Promise<{ fullName: string, meta: Meta }[]>} also those that were skipped
 */
export async function runPartitionTests(filters, variables) {
  const args = [
    ...['node_modules/vitest/vitest.mjs', 'run', '--config', 'vitest.long.config.ts', ...filters],
    ...['--reporter=json', `--outputFile=${REPORT}`],
  ];
  const env = { ...process.env, ...variables, REDIS_8_SERVER: redisCommand()[0] };
  rmSync(REPORT, { force: true });
  const child = spawn(process.execPath, args, { cwd: ROOT, env, stdio: ['ignore', 'ignore', 2] });
  await once(child, 'close');
  const [file] = JSON.parse(readFileSync(REPORT, 'utf8')).testResults;
  /** @type {{ fullName: string, failureMessages: string[], meta: Meta }[]} */
  const tests = file.assertionResults;
  const failure = file.message || tests.flatMap(({ failureMessages }) => failureMessages)[0];
  if (failure) throw new Error(`${failure}\nThe servers' logs are in build/partitions.`);
  return tests;
}
