/** Runs respd-check-rdb and respd-check-aof in this process. Output is latin1. */

import { runCheckAof } from '../../src/cli/tools/check-aof/command.js';
import { runCheckRdb } from '../../src/cli/tools/check-rdb/command.js';
import { reportRdb } from '../../src/cli/tools/check-rdb/report.js';
import { nodeDisk } from '../../src/formats/disk.js';

export interface CheckResult {
  code: number | null;
  out: string;
  err?: string;
}

/** @param now Unix ms */
export function checkRdb(args: readonly string[], now = Date.now()): CheckResult {
  let out = '';
  let err = '';
  const code = runCheckRdb(args, {
    files: nodeDisk,
    isTerminal: false,
    version: () => '1.2.3',
    now: () => now,
    random: Math.random,
    print: (text) => {
      out += text;
    },
    printError: (text) => {
      err += text;
    },
  });
  return { code, out, err };
}

/** @param answer the reply to the tool's confirmation prompt */
export function checkAof(args: readonly string[], answer = ''): CheckResult {
  let out = '';
  const print = (text: string): void => {
    out += text;
  };
  const rdbHost = { files: nodeDisk, now: Date.now, random: Math.random, print };
  const code = runCheckAof(args, {
    files: nodeDisk,
    isTerminal: false,
    print,
    ask: () => answer.slice(0, 1),
    checkRdb(fd) {
      const { bytes, isFine } = reportRdb(rdbHost, fd, args.at(-1)!);
      return isFine ? bytes : undefined;
    },
    logLine: (text) => `1:C 01 Jan 2026 00:00:00.000 # ${text}`,
  });
  return { code, out };
}
