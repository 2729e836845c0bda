/** An unreadable file aborts startup with its path and the reason, never with a crash report. */
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { ServerProcess } from '../support/server-process.js';

const opened = new Opened();

/** Faults that also affect root, with their error messages. */
const FAULTS = {
  loop: [(path: string) => symlinkSync(basename(path), path), 'Too many levels of symbolic links'],
  folder: [(path: string) => mkdirSync(path), 'Is a directory'],
  file: [(path: string) => writeFileSync(path, ''), 'Not a directory'],
} as const;
type Fault = keyof typeof FAULTS;

function begin(name: string, fault: Fault, options: string): ServerProcess {
  const dir = opened.folder();
  mkdirSync(dirname(join(dir, name)), { recursive: true });
  FAULTS[fault][0](join(dir, name));
  const server = ServerProcess.respd(dir, ...options.split(' '));
  opened.keep({ close: () => server.kill() });
  return server;
}

function linesAbout({ output }: ServerProcess, name: string, fault: Fault): string[] {
  return output
    .split('\n')
    .filter((line) => line.includes(name) && line.includes(FAULTS[fault][1]));
}

test.each<[string, Fault, string]>([
  ['appendonlydir', 'loop', '--appendonly no'],
  ['appendonlydir', 'file', '--appendonly yes'],
  ['appendonlydir/appendonly.aof.manifest', 'folder', '--appendonly yes'],
  ['appendonly.aof', 'loop', '--appendonly yes'],
  ['dump.rdb', 'loop', '--appendonly no'],
  ['dump.rdb', 'folder', '--appendonly yes'],
  ['users.acl', 'loop', '--aclfile users.acl'],
  ['more.conf', 'folder', '--include more.conf'],
  ['conf.d', 'loop', '--include conf.d/*.conf'],
  ['conf.d', 'file', '--include conf.d/*.conf'],
  ['conf.d', 'loop', '--include *.d/more.conf'],
  ['nodes.conf', 'folder', '--cluster-enabled yes'],
  ['respd.log', 'folder', '--logfile respd.log'],
  [
    'server.crt',
    'loop',
    '--tls-port 1 --tls-cert-file server.crt --tls-key-file server.crt --tls-auth-clients no',
  ],
  ['respd-tls/server.crt', 'folder', '--tls'],
])('%s as a %s aborts startup, with %s', async (name, fault, options) => {
  const server = begin(name, fault, options);
  expect(await server.ended, server.output).toEqual({ code: 1, signal: null });
  expect(linesAbout(server, name, fault), server.output).toHaveLength(1);
  expect(server.output).not.toMatch(/BUG REPORT|^ {4}at /m);
});

test.each<[string, Fault, string]>([
  ['respd.pid', 'folder', '--pidfile respd.pid'],
  ['appendonlydir', 'file', '--appendonly no'],
])('%s as a %s is only a warning, with %s', async (name, fault, options) => {
  const server = await begin(name, fault, options).ready();
  expect(linesAbout(server, name, fault)).toHaveLength(1);
});

test.runIf(process.platform === 'linux')("another user's data file names the cure", async () => {
  const dir = realpathSync(opened.folder());
  writeFileSync(join(dir, 'dump.rdb'), '', { mode: 0 });
  const asUser = process.getuid() === 0 ? ['setpriv', '--bounding-set=-all'] : [];
  const server = ServerProcess.other([...asUser, process.execPath, distFile('main.js')], dir);
  expect(await server.ended).toMatchObject({ code: 1 });
  expect(server.output).toContain(`chown -R ${process.getuid()} ${dir}`);
});
