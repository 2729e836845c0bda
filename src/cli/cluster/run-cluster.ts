/**
 * `respd cluster`: runs one process per node, merges their output, and stops them together.
 * launched.ts has the protocol between them.
 */

import { type ChildProcess, fork } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { FORM_DEFAULTS } from '../../library/form-defaults.js';
import { childEnvironment } from '../../platform/processes.js';
import { newNodeUser } from '../../server/acl/node-user.js';
import { type Option, optionsText } from '../../server/config/command-line.js';
import { bytesFromText } from '../../server/config/config-text.js';
import { optionLines } from '../../server/config/option-lines.js';
import { reachableAt } from '../../server/network/listeners.js';
import { withoutSecrets } from '../../text/secrets.js';
import { CLIENT_COMMAND } from '../banner.js';
import { LAUNCHED } from '../launched.js';
import { RepeatedSignal } from '../repeated-signal.js';
import { UsageError } from '../usage-error.js';
import { prepareFolder } from './cluster-folder.js';
import {
  CLUSTER_HELP,
  type ClusterOptions,
  DEFAULT_PORT,
  parseClusterOptions,
} from './cluster-options.js';
import { firstFreePort } from './free-ports.js';

const LOOPBACK = '127.0.0.1';

/** @returns the exit status @throws UsageError */
export async function runCluster(args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args[0] === '-h') {
    process.stdout.write(CLUSTER_HELP);
    return 0;
  }
  const options = parseClusterOptions(args);
  const dir = resolve(options.dir ?? mkdtempSync(join(tmpdir(), 'respd-cluster-')));
  const remove = (path: string) => rmSync(path, { recursive: true, force: true });
  try {
    const bind = String(options.given.bind ?? LOOPBACK).split(' ');
    const bound = reachableAt(bind);
    const { isNew, ports } = await prepareFolder(
      dir,
      options.shape,
      isIP(bound) === 0 ? LOOPBACK : bound,
      (count) => firstFreePort(DEFAULT_PORT, count, bind, say),
    );
    const nodes = new Nodes(options, dir, ports);
    await nodes.run();
    // Otherwise the next attempt, with other ports, would find this cluster there.
    if (isNew && !nodes.mayHaveServed) for (const port of ports) remove(join(dir, String(port)));
    return nodes.status;
  } catch (error) {
    const { message, syscall } = error as NodeJS.ErrnoException;
    throw syscall === undefined ? error : new UsageError(message);
  } finally {
    if (options.dir === undefined) remove(dir);
  }
}

class Nodes {
  status = 0;
  mayHaveServed = false;
  private readonly running = new Set<ChildProcess>();
  private listening = 0;
  private ready = 0;
  private isEnding = false;
  private readonly repeatedSignal = new RepeatedSignal();
  private readonly credentials: string[][];

  constructor(
    private readonly options: ClusterOptions,
    private readonly dir: string,
    private readonly ports: readonly number[],
  ) {
    this.credentials = credentialsOf(options);
  }

  /** Resolves when all nodes have exited. */
  async run(): Promise<void> {
    process.on('SIGINT', () =>
      this.isEnding && this.repeatedSignal.isSeparate ? this.killAll() : this.endAll(),
    );
    for (const signal of ['SIGTERM', 'SIGHUP', 'SIGBREAK']) process.on(signal, () => this.endAll());
    process.stdout.on('error', () => this.endAll());
    await Promise.all(this.ports.map((port) => this.runNode(port)));
  }

  private runNode(port: number): Promise<void> {
    const all = this.directivesOf(port);
    const secret = all.filter(hasSecret);
    const args = all
      .filter((directive) => !hasSecret(directive))
      .flatMap(([name, ...values]) => [`--${name}`, ...values]);
    // In its own process group, so that Ctrl-C reaches it only through the launcher. On Windows
    // that would open a window.
    const child = fork(process.argv[1]!, [...args, '-'], {
      detached: process.platform !== 'win32',
      env: { ...childEnvironment(), [LAUNCHED]: '1' },
      stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
    });
    // `ps` would show an argument. A node that does not read its input has failed, and says why.
    child.stdin!.on('error', () => {}).end(bytesFromText(optionsText(secret)));
    this.running.add(child);
    for (const input of [child.stdout!, child.stderr!]) {
      createInterface({ input }).on('line', (line) => say(`${port} | ${line}`));
    }
    child.on('message', (news) => (news === 'listening' ? this.noteListening() : this.noteReady()));
    return new Promise((done) => {
      child.on('error', ({ message }) => say(`${port} | ${message}`));
      child.on('close', (code, signal) => {
        this.running.delete(child);
        this.ended(port, signal ?? code);
        done();
      });
    });
  }

  private directivesOf(port: number): Option[] {
    const { dir, directives, httpPort } = this.options;
    const { cluster, local, node, storedCluster } = FORM_DEFAULTS;
    const all = [
      ...optionLines({ ...local, ...node, ...cluster, ...(dir !== undefined && storedCluster) }),
      ...this.credentials,
      ...directives,
      ['cluster-enabled', 'yes'],
      ['databases', 1],
      ['port', port],
      ['http-port', httpPort && httpPort + this.ports.indexOf(port)],
      ['dir', join(this.dir, String(port))],
    ];
    return all.map((words) => words.map(String) as Option);
  }

  private noteListening(): void {
    if (++this.listening < this.ports.length || this.isEnding) return;
    this.mayHaveServed = true;
    this.tell('begin');
  }

  private noteReady(): void {
    const { dir, options, ports } = this;
    if (++this.ready < ports.length) return;
    say(
      `The cluster is ready: ports ${ports.join(', ')}. To type commands: ${CLIENT_COMMAND} -p ${ports[0]}`,
    );
    say(
      options.dir === undefined
        ? 'Its data is deleted on exit. Use --dir to keep it.'
        : `Its data is saved in ${dir}.`,
    );
  }

  private ended(port: number, how: string | number | null): void {
    if (this.isEnding || this.running.size === 0) this.status ||= how === 0 ? 0 : 1;
    if (this.isEnding) return;
    if (this.ready === this.ports.length) {
      say(`Node ${port} has exited (${how}). Nodes still running: ${this.running.size}.`);
      return;
    }
    say(`Node ${port} could not start. See its output above.`);
    this.status = 1;
    this.endAll();
  }

  private endAll(): void {
    if (!this.isEnding) this.repeatedSignal.begin();
    this.isEnding = true;
    this.tell('end');
  }

  private killAll(): void {
    for (const child of this.running) child.kill('SIGKILL');
  }

  private tell(order: 'begin' | 'end'): void {
    // Ignore the error from a node that has just exited.
    for (const child of this.running) child.send(order, () => {});
  }
}

/** The directives with which a replica authenticates to its master. The user's own directives override them. */
function credentialsOf({ given }: ClusterOptions): string[][] {
  if (given['masterauth-file']) return [];
  const changesDefault = [given.user ?? []].flat().some(([name]) => name === 'default');
  if (!changesDefault || (given.masterauth ?? given.masteruser) !== undefined)
    return given['requirepass-file'] && given.masterauth === undefined
      ? [['masterauth-file', given['requirepass-file']]]
      : [['masterauth', given.requirepass ?? '']];
  const { name, password, rules } = newNodeUser();
  return [
    ['user', name, ...rules],
    ['masteruser', name],
    ['masterauth', password],
  ];
}

function hasSecret(directive: Option): boolean {
  const line = optionsText([directive]);
  return withoutSecrets(line) !== line;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
