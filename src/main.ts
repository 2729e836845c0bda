#!/usr/bin/env node
/**
 * The command line: `respd [FILE] [--directive value …] [-]`. See cli/program.ts.
 *
 * Helm charts and scripts call Redis's programs by name. When a link calls this file redis-cli,
 * redis-check-aof or redis-check-rdb, or by Valkey's name for one, it runs that program without
 * loading the server. `redis-check-rdb --version` prints the Redis version, which they parse.
 */
import { basename } from 'node:path';
import { namesSubprogram } from './cli/subprogram-name.js';
import { REDIS_VERSION } from './platform/version.js';

const programName = process.argv[1] ?? 'respd';
const name = basename(programName);
const tool = /^(?:redis|valkey)-(check-(?:aof|rdb))/.exec(name)?.[1];
const client = (['redis-cli', 'valkey-cli'] as const).find((each) => name.startsWith(each));
const args = process.argv.slice(2);
if (tool === 'check-rdb' && /^(?:-v|--version)$/.test(args.join(' '))) {
  process.stdout.write(`redis-check-rdb ${REDIS_VERSION}\n`);
} else if (tool !== undefined) {
  await import(`./${tool}.js`);
} else if (client !== undefined || namesSubprogram(args, 'cli')) {
  const { runClientProcess } = await import('./cli/client/run-client.js');
  await runClientProcess(client === undefined ? args.slice(1) : args, client ?? 'respd cli');
} else if (namesSubprogram(args, 'doctor')) {
  const { runDoctor } = await import('./cli/doctor/run-doctor.js');
  process.exitCode = await runDoctor(args.slice(1), process);
} else {
  await import('./cli/preload.js');
  const { runCommandLine } = await import('./cli/program.js');
  await runCommandLine(args, programName);
}
