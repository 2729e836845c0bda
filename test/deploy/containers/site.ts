/**
 * Machines that boot real systemd under systemd-nspawn, at the addresses 10.0.0.N of a private network.
 * Their disks, network and processes exist only in the namespaces of one process, and end with it.
 * Outside them there is only a cgroup, which `close` removes.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { accessSync, constants, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { childrenOf } from '../../support/children.js';
import type { Requirement } from '../../support/requirements.js';
import { execFileSync, spawnSync } from '../../support/run-sync.js';
import { run } from './debian.js';

const NAMESPACES = ['--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
const SETUP =
  'mount -t tmpfs none /run && ip link add switch type bridge && ip link set switch up && echo';
/** systemd-nspawn's exit status after the container has asked for a reboot. */
const REBOOT_STATUS = 133;

/** This process's cgroups in the hierarchies that systemd uses: cgroup v2, and its own of v1. */
function ownCgroups(): string[] {
  const memberships = readFileSync('/proc/self/cgroup', 'utf8');
  const mounts = readFileSync('/proc/self/mounts', 'utf8');
  return [
    [/ (\S+) cgroup2 /, /^0::(.*)/m],
    [/ (\S+) cgroup \S*name=systemd/, /:name=systemd:(.*)/],
  ].flatMap(([mount, membership]) => {
    const folder = mount.exec(mounts)?.[1];
    return folder === undefined ? [] : join(folder, membership.exec(memberships)![1]);
  });
}

function canWriteCgroups(): boolean {
  try {
    for (const folder of ownCgroups()) accessSync(folder, constants.W_OK);
    return ownCgroups().length > 0;
  } catch {
    return false;
  }
}

export const SITE_REQUIREMENTS: Requirement[] = [
  { isMet: canWriteCgroups(), needs: 'the right to create cgroups' },
  {
    isMet: spawnSync('unshare', [...NAMESPACES, 'sh', '-c', SETUP]).status === 0,
    needs: 'the right to create a network bridge, and `ip` in PATH',
  },
];

export class Site {
  /** Keeps the namespaces alive until its input ends, so they cannot outlive the test process. */
  private readonly holder = spawn('unshare', [...NAMESPACES, 'sh', '-c', `${SETUP} && exec cat`]);
  private readonly cgroups = ownCgroups().map((own) => join(own, `respd-${this.holder.pid}`));
  private boots = 0;

  /** @param system the folder that each machine's disk starts as */
  private constructor(private readonly system: string) {}

  static async open(system: string): Promise<Site> {
    const site = new Site(system);
    await once(site.holder.stdout, 'data');
    run('mkdir', ...site.cgroups);
    return site;
  }

  async addMachine(host: number): Promise<BootedMachine> {
    const script = `mkdir /run/${host} && cd /run/${host} && mkdir root changes work
      mount -t overlay overlay -o lowerdir=${this.system},upperdir=changes,workdir=work root
      ip netns add ${host}
      ip link add port${host} up master switch type veth peer name eth0 netns ${host}
      ip -n ${host} address add 10.0.0.${host}/24 dev eth0
      ip -n ${host} link set lo up
      ip -n ${host} link set eth0 up`;
    run('nsenter', ...this.shell(script));
    const machine = new BootedMachine(`10.0.0.${host}`, () => this.startNspawn(host));
    await machine.boot();
    return machine;
  }

  async close(): Promise<void> {
    this.holder.stdin.end();
    await once(this.holder, 'exit');
    run('find', ...this.cgroups, '-depth', '-type', 'd', '-delete');
  }

  /** systemd-nspawn takes over the cgroup that it is started in, so each boot gets a new one. */
  private startNspawn(host: number): ChildProcess {
    const name = `boot-${++this.boots}`;
    const script = `for parent in ${this.cgroups.join(' ')}; do
        mkdir $parent/${name} && echo 0 > $parent/${name}/cgroup.procs
      done
      exec systemd-nspawn --boot --directory=/run/${host}/root --machine=machine-${host} \
        --network-namespace-path=/run/netns/${host} --register=no --keep-unit --link-journal=no \
        --console=pipe --quiet`;
    return spawn('nsenter', this.shell(script), { stdio: ['ignore', 'ignore', 'inherit'] });
  }

  /** The arguments of nsenter that run a script in the namespaces. */
  private shell(script: string): string[] {
    const [first] = childrenOf(this.holder.pid!);
    return [`--target=${first}`, '--mount', '--net', '--pid', 'sh', '-ec', script];
  }
}

export class BootedMachine {
  /** Commands that precede each script, like a shell's profile. */
  profile = '';
  private nsenter!: ChildProcess;

  constructor(
    readonly address: string,
    private readonly startNspawn: () => ChildProcess,
  ) {}

  /** Resolves when all enabled units have started, and none has failed. */
  async boot(): Promise<void> {
    this.nsenter = this.startNspawn();
    await expect.poll(() => this.run('systemctl is-system-running')).toBe('running');
  }

  async shutDown(): Promise<void> {
    const exited = once(this.nsenter, 'exit');
    process.kill(this.initPid(), 'SIGINT'); // Ctrl-Alt-Del
    expect((await exited)[0]).toBe(REBOOT_STATUS);
  }

  async reboot(): Promise<void> {
    await this.shutDown();
    await this.boot();
  }

  /** Runs shell commands as root, in /root. */
  run(commands: string): string {
    const shell = ['sh', '-ec', `cd\n${this.profile}\n${commands}`];
    return execFileSync('nsenter', [`--target=${this.initPid()}`, '--all', ...shell], {
      encoding: 'utf8',
      stdio: 'pipe',
      env: { HOME: '/root', PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' },
    }).trim();
  }

  /** Throws until the container's PID 1 exists, so that no command runs outside the container. */
  private initPid(): number {
    const [nspawn] = childrenOf(this.nsenter.pid!);
    const [init] = childrenOf(nspawn);
    expect(readFileSync(`/proc/${init}/comm`, 'utf8')).toBe('systemd\n');
    return init;
  }
}
