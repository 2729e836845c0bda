#!/usr/bin/env node
/**
 * The command line: `respd [FILE] [--directive value …] [-]`. See cli/run.ts.
 *
 * Helm charts and scripts call Redis's programs by name. When this file is called as
 * redis-check-aof or redis-check-rdb (through a link), it runs that tool from the same directory.
 * `redis-check-rdb --version` prints the Redis version, which they parse.
 */
import './cli/preload.js';
import { basename } from 'node:path';
import { runCommandLine } from './cli/run.js';
import { REDIS_VERSION } from './platform/version.js';

const programName = process.argv[1] ?? 'respd';
const tool = /^redis-(check-(?:aof|rdb))/.exec(basename(programName))?.[1];
const args = process.argv.slice(2);
if (tool === undefined) await runCommandLine(args, programName);
else if (tool === 'check-rdb' && /^(?:-v|--version)$/.test(args.join(' '))) {
  process.stdout.write(`redis-check-rdb ${REDIS_VERSION}\n`);
} else await import(`./${tool}.js`);
