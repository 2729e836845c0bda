/**
 * A private network of containers (see image.ts). Each has an interface on one bridge, which exists only
 * in a namespace. A shared /etc/hosts stands for the DNS server, and /run has the container's secrets.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Opened } from '../support/opened.js';
import type { Container, Image } from './image.js';

const BRIDGE = 'ip link add switch up type bridge && ip address add 10.0.0.254/24 dev switch';
const BOOT = `mount --bind "$HOSTS" /etc/hosts
  mount -t tmpfs none /run
  mkdir -p "$(dirname "$SECRET_FILE")"
  printf %s "$SECRET" > "$SECRET_FILE"
  echo unplugged
  until ip link set eth0 up 2>/dev/null; do sleep 0.05; done
  ip address add "$ADDRESS/24" dev eth0
  exec env -u SECRET "$@"`;

async function nsenter(pid: number, ...args: string[]): Promise<string> {
  const env = { PATH: process.env.PATH };
  return (await promisify(execFile)('nsenter', [`--target=${pid}`, ...args], { env })).stdout;
}

export class Lan {
  /** Keeps the namespace alive until its input ends, so it cannot outlive the test process. */
  private readonly holder = spawn('unshare', ['--net', 'sh', '-c', `${BRIDGE} && echo && cat`]);
  private ports = 0;

  private constructor(
    private readonly hostsFile: string,
    private readonly secret: { readonly path: string; readonly value: string },
  ) {}

  static async open(opened: Opened, secret: Lan['secret']): Promise<Lan> {
    const lan = opened.keep(new Lan(join(opened.folder(), 'hosts'), secret));
    lan.publish([]);
    await once(lan.holder.stdout, 'data');
    return lan;
  }

  /** Replaces all names. @param records each is an address and its names */
  publish(records: readonly string[]): void {
    writeFileSync(this.hostsFile, ['127.0.0.1 localhost', ...records, ''].join('\n'));
  }

  async start(image: Image, address: string, command: readonly string[]): Promise<Container> {
    const { path, value } = this.secret;
    const env = { ADDRESS: address, HOSTS: this.hostsFile, SECRET: value, SECRET_FILE: path };
    const container = image.start(['sh', '-ec', BOOT, 'sh', ...command], env);
    await container.logs('unplugged');
    const plug = `ip link add port${++this.ports} up master switch type veth peer name eth0 netns`;
    await nsenter(this.holder.pid, '--net', ...plug.split(' '), `${container.pid}`);
    return container;
  }

  /** The status of a GET from outside the containers, or 0 without an answer. */
  async httpStatus(url: string): Promise<number> {
    const curl = ['curl', '-s', '-m', '5', '-o', '/dev/null', '-w', '%{http_code}', url];
    return Number(await nsenter(this.holder.pid, '--net', ...curl).catch(() => 0));
  }

  close(): void {
    this.holder.stdin.end();
  }
}

/** Whether a shell command succeeds in a running container. */
export function succeedsIn(image: Image, container: Container, script: string): Promise<boolean> {
  const shell = ['sh', '-c', `PATH=${image.root}/bin:$PATH; ${script}`];
  return nsenter(container.pid, '--net', '--mount', '--pid', ...shell).then(
    () => true,
    () => false,
  );
}
