/**
 * Imitates the container image without a container engine: its links and variables are read from the
 * Dockerfile, and commands run in Linux namespaces. The checkout is mounted inside a temporary folder,
 * so that an unprivileged user can read it.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { childrenOf } from '../support/children.js';
import { distFile } from '../support/dist.js';
import type { Opened } from '../support/opened.js';
import type { Requirement } from '../support/requirements.js';
import { spawnSync } from '../support/run-sync.js';

const CHECKOUT = fileURLToPath(new URL('../../', import.meta.url));
export const ENTRYPOINT = join(CHECKOUT, 'deploy/entrypoint.sh');
const DOCKERFILE = readFileSync(join(CHECKOUT, 'Dockerfile'), 'utf8');
const NAMESPACES = ['--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];

/** Switching users needs real root, and not only a user namespace. */
export const ROOT_NAMESPACES: Requirement = {
  isMet: process.getuid?.() === 0 && spawnSync('unshare', [...NAMESPACES, 'true']).status === 0,
  needs: 'Linux mount, network and PID namespaces: run as root, and give a container --privileged',
};

export function deployFile(name: string): string {
  return readFileSync(join(CHECKOUT, 'deploy', name), 'utf8');
}

export class Container {
  output = '';

  constructor(private readonly child: ChildProcess) {
    for (const stream of [child.stdout!, child.stderr!]) {
      stream.on('data', (chunk) => {
        this.output += chunk;
      });
    }
  }

  async logs(text: string): Promise<void> {
    await expect.poll(() => this.output).toContain(text);
  }

  /** The container's first process, as this machine numbers it. */
  get pid(): number {
    return childrenOf(this.child.pid!)[0];
  }

  /** Sends SIGTERM, as a container engine does. @returns the exit status */
  async stop(): Promise<number> {
    process.kill(this.pid, 'SIGTERM');
    return (await once(this.child, 'exit'))[0];
  }

  /** Ends all processes of the container. */
  async close(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    // Switching users cancels `unshare --kill-child`, so PID 1 is killed directly.
    for (const pid of childrenOf(this.child.pid!)) process.kill(pid, 'SIGKILL');
    this.child.kill('SIGKILL');
    await once(this.child, 'exit');
  }
}

export class Image {
  readonly root: string;
  readonly data: string;
  private readonly env: Record<string, string>;

  constructor(private readonly opened: Opened) {
    const root = opened.folder();
    this.root = root;
    this.data = join(root, 'data');
    chmodSync(root, 0o755);
    for (const name of ['app', 'bin', 'data']) mkdirSync(join(root, name));
    const main = distFile('main.js').replace(CHECKOUT, `${root}/app/`);
    const links = [...DOCKERFILE.matchAll(/for name in (.*?); do ln -s respd \S*\/(\w+-)\$name/g)];
    const names = links.flatMap(([, list, prefix]) => list.split(' ').map((name) => prefix + name));
    for (const name of ['respd', ...names]) symlinkSync(main, join(root, 'bin', name));
    for (const [, file, name] of DOCKERFILE.matchAll(/^COPY (\S+) \/usr\/local\/bin\/(\S+)$/gm))
      symlinkSync(`${root}/app/${file}`, join(root, 'bin', name));
    const variables = [...DOCKERFILE.matchAll(/^ENV (\w+)=(.*)$/gm)].map((found) => found.slice(1));
    this.env = {
      ...Object.fromEntries(variables),
      PATH: `${root}/bin:${dirname(process.execPath)}:/usr/sbin:/usr/bin:/sbin:/bin`,
      RESPD_USER: 'nobody',
      RESPD_DATA_DIR: this.data,
    };
  }

  /**
   * Runs the Dockerfile's commands that create users and their folders, with the accounts of the
   * Node.js image in a private /etc.
   * @returns the start of a command that runs with those users
   */
  async createUsers(): Promise<string[]> {
    const { data, root } = this;
    mkdirSync(join(root, 'etc'));
    const accounts = 'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\n';
    writeFileSync(join(root, 'etc/passwd'), accounts);
    writeFileSync(join(root, 'etc/group'), 'root:x:0:\nnode:x:1000:\n');
    const mounts = 'mount --bind ../etc /etc && mount -t tmpfs none /var/log && exec "$@"';
    const withUsers = ['sh', '-c', mounts, 'sh', 'env', '-u', 'RESPD_USER'];
    const steps = DOCKERFILE.replaceAll('\\\n', '');
    const step = /^RUN (.*useradd.*) \/data \/run\/valkey$/m.exec(steps)![1];
    const script = `${step} '${data}' '${root}/run' && echo created`;
    await this.start([...withUsers, 'sh', '-c', script]).logs('created');
    return withUsers;
  }

  /** Starts a command as PID 1, in the data folder and with a loopback interface of its own. */
  start(command: readonly string[], env: Record<string, string> = {}): Container {
    const setup = 'mount --bind "$0" ../app && ip link set lo up && umask 022 && exec "$@"';
    const child = spawn('unshare', [...NAMESPACES, 'sh', '-c', setup, CHECKOUT, ...command], {
      cwd: this.data,
      env: { ...this.env, ...env },
    });
    return this.opened.keep(new Container(child));
  }
}
