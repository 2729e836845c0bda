/** Runs respd as a systemd service and as PID 1 of a container, using the files in deploy/. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { childrenOf, stateOf } from '../support/children.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { programInPath } from '../support/programs.js';
import { lacks, type Requirement } from '../support/requirements.js';
import { showReply } from '../support/resp-client.js';
import { spawnSync } from '../support/run-sync.js';
import { connectTo } from '../support/server-process.js';

const DEPLOY = fileURLToPath(new URL('../../deploy/', import.meta.url));
const IN_NAMESPACE = [
  '--user',
  '--map-root-user',
  '--pid',
  '--fork',
  '--kill-child',
  '--mount-proc',
];
const USER_NAMESPACES: Requirement = {
  isMet: spawnSync('unshare', [...IN_NAMESPACE, 'true']).status === 0,
  needs: 'Linux user namespaces: allow `unshare --user`, and give a container --privileged',
};
const NOTIFY_PROGRAMS = ['systemd-notify', 'python3'].map(programInPath);
/** systemd's end of NOTIFY_SOCKET: prints each datagram with the sender's PID. */
const NOTIFY_SOCKET = `
import socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
s.bind(sys.argv[1])
print('listening', flush=True)
while True:
    data, rest, _, _ = s.recvmsg(4096, socket.CMSG_SPACE(12))
    print(struct.unpack('3i', rest[0][2])[0], data.decode().replace('\\n', ' '), flush=True)
`;

const opened = new Opened();

function started(command: string, args: string[], options: object): ChildProcess {
  const child = spawn(command, args, options);
  opened.keep({
    close: async () => {
      if (child.exitCode !== null || child.signalCode !== null) return;
      child.kill('SIGKILL');
      await once(child, 'exit');
    },
  });
  return child;
}

/** The first line of its output that holds this text. */
function lineWith(child: ChildProcess, text: string): Promise<string> {
  return new Promise((resolve) => {
    createInterface({ input: child.stdout! }).on('line', (line) => {
      if (line.includes(text)) resolve(line);
    });
  });
}

describe.skipIf(lacks(...NOTIFY_PROGRAMS))('a systemd service', () => {
  test("sends READY=1 from a process that the unit file's NotifyAccess allows", async () => {
    const folder = opened.folder();
    const path = join(folder, 'notify');
    const systemd = started('python3', ['-c', NOTIFY_SOCKET, path], { stdio: 'pipe' });
    await lineWith(systemd, 'listening');
    const told = lineWith(systemd, 'READY=1');
    const args = [distFile('main.js'), '--port', '0', '--unixsocket', join(folder, 's')];
    const server = started(process.execPath, [...args, '--supervised', 'systemd'], {
      cwd: folder,
      env: { ...process.env, NOTIFY_SOCKET: path },
      stdio: 'ignore',
    });
    const [sender] = (await told).split(' ');
    const unit = readFileSync(join(DEPLOY, 'respd.service'), 'utf8');
    // By default systemd accepts notifications only from the main process.
    if (Number(sender) !== server.pid) expect(unit).toMatch(/^NotifyAccess=all$/m);
    expect(unit).not.toMatch(/^MemoryDenyWriteExecute/m);
  });
});

test('the unit file has systemd create the log directory', () => {
  expect(readFileSync(join(DEPLOY, 'respd.service'), 'utf8')).toMatch(/^LogsDirectory=respd$/m);
});

describe.skipIf(lacks(USER_NAMESPACES, programInPath('ps')))('PID 1 of a container', () => {
  test('runs BGSAVE without leaving a zombie, and exits on SIGTERM', async () => {
    const folder = opened.folder();
    const program = `#!/bin/sh\nexec '${process.execPath}' '${distFile('main.js')}' "$@"\n`;
    writeFileSync(join(folder, 'redis-server'), program, { mode: 0o755 });
    const own = ['--port', '0', '--unixsocket', join(folder, 's')];
    const args = [...IN_NAMESPACE, join(DEPLOY, 'entrypoint.sh'), ...own];
    const container = started('unshare', args, {
      cwd: folder,
      env: { ...process.env, PATH: `${folder}:${process.env['PATH']}` },
      stdio: 'pipe',
    });
    const log = await lineWith(container, 'Ready to accept');
    expect(log).toMatch(/^1:M /);
    const client = opened.keep(await connectTo(join(folder, 's')));
    await client.send('BGSAVE');
    const persistence = async () => showReply(await client.send('INFO', 'persistence'));
    await expect.poll(persistence).toContain('bgsave_in_progress:0');
    const [first] = childrenOf(container.pid!);
    expect(childrenOf(first!).filter((pid) => stateOf(pid) === 'Z')).toEqual([]);
    process.kill(first!, 'SIGTERM');
    expect((await once(container, 'exit'))[0]).toBe(0);
  });
});
