/** Runs respd-check-aof (command.ts) with the arguments and the I/O of this process. */

import { readSync } from 'node:fs';
import { nodeDisk } from '../../../formats/disk.js';
import { mapUncaughtStacks } from '../../../platform/stack-trace.js';
import { trySystem } from '../../../platform/try-system.js';
import { reportRdb } from '../check-rdb/report.js';
import { randomUnit, ToolOutput } from '../node-host.js';
import { runCheckAof } from './command.js';

const STDIN = 0;
const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');

function ask(): string {
  const byte = Buffer.alloc(1);
  return trySystem(() => readSync(STDIN, byte, 0, 1, null)) ? byte.toString('latin1') : '';
}

/** Formats a warning as in the server log: pid, role C (child process or tool) and time. */
function logLine(text: string): string {
  const now = new Date();
  const two = (n: number): string => String(n).padStart(2, '0');
  const day = `${two(now.getDate())} ${MONTHS[now.getMonth()]} ${now.getFullYear()}`;
  const seconds = `${two(now.getHours())}:${two(now.getMinutes())}:${two(now.getSeconds())}`;
  const millis = String(now.getMilliseconds()).padStart(3, '0');
  return `${process.pid}:C ${day} ${seconds}.${millis} # ${text}`;
}

export function runCheckAofProgram(): void {
  mapUncaughtStacks();
  const output = new ToolOutput('Checking');
  const { print } = output;
  process.exitCode = runCheckAof(process.argv.slice(2), {
    files: nodeDisk,
    isTerminal: process.stdout.isTTY === true,
    print,
    ask,
    checkRdb(fd, path) {
      const onProgress = output.progress;
      const host = { files: nodeDisk, now: Date.now, random: randomUnit, print, onProgress };
      const { bytes, isFine } = reportRdb(host, fd, path);
      return isFine ? bytes : undefined;
    },
    logLine,
    onProgress: output.progress,
  });
  output.end();
}
