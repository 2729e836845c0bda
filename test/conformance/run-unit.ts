/**
 * Runs one unit in a temporary copy of the suite, in which src/redis-server starts respd.
 *
 * The suite uses fixed ports, names addresses outside the machine and writes PID files to /run. Each unit
 * therefore gets Linux namespaces with only a loopback interface and an empty /run. All its processes end with them.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { distFile } from '../support/dist.js';
import { OMITTED_TESTS, OWN_RUNNERS } from './suites.js';

export interface Setup {
  checkout: string;
  /** The folder with TOOLS. */
  tools: string;
  flags: string;
  /** A unit that prints nothing for this long is killed. */
  silenceMs: number;
}

export const TOOLS = ['redis-cli', 'redis-benchmark', 'redis-check-aof', 'redis-check-rdb'];
const MAIN_OPTIONS = ['--clients', '1', '--durable', '--tags', '-modules'];
const NAMESPACES = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];
/** Tests expect a paused replica to leave data in its master's buffer. Recent kernels would accept 32 MB for it. */
const LIMIT_TCP_BUFFERS = 'echo 4096 131072 6291456 >/proc/sys/net/ipv4/tcp_rmem';
/** The final `exit` keeps the shell as process 1, where it reaps orphaned servers. */
const INIT = `PATH=$PATH:/usr/sbin; ip link set lo up && mount -t tmpfs none /run && ${LIMIT_TCP_BUFFERS} && tclsh "$@"; exit`;

function prepare(folder: string, { checkout, tools, flags }: Setup): void {
  cpSync(join(checkout, 'tests'), join(folder, 'tests'), { recursive: true });
  const src = join(folder, 'src');
  mkdirSync(src);
  for (const name of TOOLS) symlinkSync(join(tools, name), join(src, name));
  for (const [name, mode] of Object.entries({ server: '', sentinel: '--sentinel' })) {
    // Without a configuration file, a test is checking errors in options, which flags would change.
    const script = `#!/bin/sh
if [ -f "$1" ]; then set -- "$@" ${flags}; fi
exec "$SUITE_NODE" "$SUITE_MAIN" "$@" ${mode}
`;
    writeFileSync(join(src, `redis-${name}`), script, { mode: 0o755 });
  }
}

/** For each name `line N`, makes the block that starts there report its tests as skipped instead of running. */
function skipBlocks(file: string, names: string[]): void {
  const lines = readFileSync(file, 'latin1').split('\n');
  const tests = '[regexp -all -inline -line {^ *test } [lindex $args end]]';
  for (const name of names) {
    const index = Number(name.split(' ')[1]) - 1;
    const report = `send_data_packet $::test_server_fd skip {${name}}`;
    lines[index] = `apply {args {foreach _ ${tests} {${report}}}} ${lines[index]}`;
  }
  writeFileSync(file, lines.join('\n'), 'latin1');
}

function tclArguments(unit: string, skipped: string[]): string[] {
  const [runner, file] = unit.split('/');
  if (OWN_RUNNERS.includes(runner)) return [`tests/${runner}/run.tcl`, '--single', `/${file}.tcl`];
  const skips = [`/${OMITTED_TESTS}`, ...skipped].flatMap((test) => ['--skiptest', test]);
  return ['tests/test_helper.tcl', '--single', unit, ...MAIN_OPTIONS, ...skips];
}

/** Returns all that the unit has printed. A unit that hangs gets the suite's own marker for a timeout. */
export async function runUnit(unit: string, skipped: string[], setup: Setup): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'respd-tcl-'));
  prepare(cwd, setup);
  const blocks = skipped.filter((name) => /^line \d+$/.test(name));
  if (blocks.length > 0) skipBlocks(join(cwd, 'tests', `${unit}.tcl`), blocks);
  const env = {
    ...process.env,
    TERM: 'dumb',
    LC_ALL: 'C.UTF-8',
    SUITE_NODE: process.execPath,
    SUITE_MAIN: distFile('main.js'),
  };
  const args = [...NAMESPACES, 'sh', '-c', INIT, 'sh', ...tclArguments(unit, skipped)];
  const child = spawn('unshare', args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  const silence = setTimeout(() => {
    output += `[TIMEOUT]: no output for ${setup.silenceMs / 1000} s\n`;
    child.kill('SIGKILL');
  }, setup.silenceMs);
  // Whole lines only: a helper script can die with an unfinished line on stderr, which would hide the next result.
  for (const input of [child.stdout, child.stderr]) {
    input.on('data', () => silence.refresh());
    createInterface({ input }).on('line', (line: string) => {
      output += `${line}\n`;
    });
  }
  const cleanUp = (): void => {
    process.off('exit', cleanUp);
    clearTimeout(silence);
    child.kill('SIGKILL');
    rmSync(cwd, { recursive: true, force: true, maxRetries: 3 });
  };
  process.on('exit', cleanUp);
  await once(child, 'close').finally(cleanUp);
  return output;
}
