/** Runs respd-check-rdb (command.ts) with the arguments and the I/O of this process. */
import { nodeDisk } from '../../../formats/disk.js';
import { mapUncaughtStacks } from '../../../platform/stack-trace.js';
import { RESPD_VERSION } from '../../../platform/version.js';
import { randomUnit, ToolOutput } from '../node-host.js';
import { runCheckRdb } from './command.js';

export function runCheckRdbProgram(): void {
  mapUncaughtStacks();
  const output = new ToolOutput('Checking');
  process.exitCode = runCheckRdb(process.argv.slice(2), {
    files: nodeDisk,
    isTerminal: process.stdout.isTTY === true,
    version: () => RESPD_VERSION,
    now: Date.now,
    random: randomUnit,
    print: output.print,
    printError: output.printError,
    onProgress: output.progress,
  });
  output.end();
}
