/**
 * Takes system resources away from a running server. It must keep serving, log the problem once,
 * and recover when the resource returns.
 * A file size limit simulates a full disk, and an open file limit exhausts descriptors. prlimit
 * sets both on a running process without privileges.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { childrenOf } from '../support/children.js';
import { infoField } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { programInPath } from '../support/programs.js';
import { lacks } from '../support/requirements.js';
import { ask, type RespClient, text } from '../support/resp-client.js';
import { execFileSync, spawnSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';
import { IO_THREADS } from '../support/threads.js';

const PATIENCE = { timeout: 15_000, interval: 20 };
const REFUSED = /^-MISCONF/;

const opened = new Opened();

/** A server that uses all these resources, and a client that writes and reads continuously. */
class Rig {
  readonly folder = opened.folder();
  readonly data = join(this.folder, 'data');
  readonly logs = join(this.folder, 'logs');
  httpPort = 0;
  client!: RespClient;
  private server!: ServerProcess;
  private isOver = false;
  /** Rounds of the load, and writes that were acknowledged in them. */
  private rounds = 0;
  private written = 0;
  /** Why the load has ended. */
  private failure: unknown;

  async start(limit?: string): Promise<this> {
    mkdirSync(this.data);
    mkdirSync(this.logs);
    this.httpPort = await freePort();
    const args = [
      ...['--dir', this.data, '--logfile', join(this.logs, 'log'), '--appendonly', 'yes'],
      ...['--save', '3600 1000000', '--http-port', String(this.httpPort)],
      ...['--enable-debug-command', 'yes'],
    ];
    this.server =
      limit === undefined
        ? ServerProcess.respd(this.folder, ...args)
        : ServerProcess.limited(limit, this.folder, ...args);
    opened.keep({ close: () => this.server.kill() });
    await this.logged(/Ready to accept connections/);
    this.client = opened.keep(await this.server.connect());
    const worker = opened.keep(await this.server.connect());
    opened.keep({
      close: () => {
        this.isOver = true;
      },
    });
    this.work(worker).catch((error) => {
      this.failure = error;
    });
    await this.servesOn();
    return this;
  }

  private async work(client: RespClient): Promise<void> {
    while (!this.isOver) {
      const reply = await ask(client, 'INCR written');
      if (!REFUSED.test(reply)) this.written++;
      expect(await ask(client, 'GET written')).toBe(`"${this.written}"`);
      this.rounds++;
    }
  }

  /** Resolves once the load has made further progress. */
  async servesOn(): Promise<void> {
    const { rounds } = this;
    await expect.poll(() => this.rounds, PATIENCE).toBeGreaterThan(rounds + 20);
    expect(this.failure).toBeUndefined();
  }

  get log(): string {
    const file = join(this.logs, 'log');
    return existsSync(file) ? readFileSync(file, 'utf8') : '';
  }

  async logged(text: RegExp): Promise<void> {
    await expect.poll(() => this.log, PATIENCE).toMatch(text);
  }

  /** Runs BGSAVE and returns its status. */
  async save(): Promise<string | undefined> {
    const reply = await ask(this.client, 'BGSAVE');
    if (reply.startsWith('-')) return reply;
    return this.saved();
  }

  async saved(): Promise<string | undefined> {
    const info = () => text(this.client, 'INFO persistence');
    await expect.poll(info, PATIENCE).toContain('rdb_bgsave_in_progress:0');
    return infoField(await info(), 'rdb_last_bgsave_status');
  }

  /** Sets a limit of the running server. */
  limit(what: 'nofile' | 'fsize', value: string): void {
    const { pid } = this.server;
    const words = (each: number) => ['--pid', String(each), `--${what}=${value}:`];
    execFileSync('prlimit', words(pid));
    if (IO_THREADS === 1) return;
    // With I/O threads, a shell keeps the next worker ready from startup. Either may be exiting.
    for (const shell of childrenOf(pid)) {
      for (const each of [shell, ...childrenOf(shell)]) spawnSync('prlimit', words(each));
    }
  }

  /** Whether a new client is served. */
  async welcomes(): Promise<boolean> {
    const client = await this.server.connect();
    const answer = await ask(client, 'ECHO on').catch(() => 'none');
    client.close();
    return answer === '"on"';
  }

  async page(): Promise<number> {
    return (await fetch(`http://127.0.0.1:${this.httpPort}/`)).status;
  }
}

describe.skipIf(lacks(programInPath('prlimit')))(
  'A server under load keeps serving without',
  () => {
    it('its log directory', async () => {
      const rig = await new Rig().start();
      renameSync(rig.logs, `${rig.logs}.away`);
      await ask(rig.client, 'DEBUG LOG meanwhile');
      await rig.servesOn();
      renameSync(`${rig.logs}.away`, rig.logs);
      await rig.logged(/meanwhile\n.*was temporarily not writable: No such file .* lost: 0\n/);
    });

    it('disk space', async () => {
      const rig = await new Rig().start();
      rig.limit('fsize', '1');
      await expect.poll(() => ask(rig.client, 'SET a b'), PATIENCE).toMatch(REFUSED);
      // BGSAVE is refused during each attempt to rebuild the AOF.
      let status = '';
      await expect
        .poll(async () => (status = await rig.save()), PATIENCE)
        .not.toMatch('Another child');
      expect(status).toBe('err');
      await rig.servesOn();
      expect(await rig.page()).toBe(200);
      rig.limit('fsize', 'unlimited');
      await expect.poll(() => rig.save(), PATIENCE).toBe('ok');
      await expect.poll(() => ask(rig.client, 'SET a b'), PATIENCE).toBe('+OK');
      await rig.logged(/was temporarily not writable: File too large\./);
      expect(rig.log.match(/Error writing to the AOF file|Short write/g)).toHaveLength(1);
    });

    it('file descriptors', async () => {
      const rig = await new Rig().start();
      rig.limit('nofile', '10');
      expect(await rig.save()).not.toBe('ok');
      // Depending on the OS, these connections wait or are refused.
      const early = Promise.allSettled([rig.welcomes(), rig.page()]);
      expect(await ask(rig.client, 'INFO memory')).toMatch(/used_memory_rss:\d/);
      await rig.servesOn();
      rig.limit('nofile', '500');
      await early;
      expect(await rig.welcomes()).toBe(true);
      expect(await rig.page()).toBe(200);
      expect(await rig.save()).toBe('ok');
      await rig.logged(/was temporarily not writable: Too many open files\./);
    });

    it('its data directory', async () => {
      const rig = await new Rig().start();
      rmSync(rig.data, { recursive: true });
      expect(await rig.save()).toBe('err');
      await rig.servesOn();
      mkdirSync(rig.data);
      expect(await rig.save()).toBe('ok');
      expect(await ask(rig.client, 'SET a b')).toBe('+OK');
    });

    it('its BGSAVE worker', async () => {
      const rig = await new Rig().start();
      await ask(rig.client, 'CONFIG SET rdb-key-save-delay 10000000');
      await ask(rig.client, 'BGSAVE');
      await rig.logged(/Background saving started by pid \d+/);
      process.kill(Number(/started by pid (\d+)/.exec(rig.log)![1]), 'SIGKILL');
      expect(await rig.saved()).toBe('err');
      await rig.servesOn();
      await ask(rig.client, 'CONFIG SET rdb-key-save-delay 0');
      expect(await rig.save()).toBe('ok');
    });

    it('a limit on HTTP connections, which are refused before file descriptors run out', async () => {
      const rig = await new Rig().start('-n 100');
      const sockets: Socket[] = [];
      opened.keep({ close: () => sockets.forEach((socket) => void socket.destroy()) });
      for (let i = 0; i < 100; i++) {
        const socket = connect(rig.httpPort, '127.0.0.1');
        socket.on('error', () => {});
        sockets.push(socket);
      }
      await rig.logged(/Connections are refused: the limit of 100 open files is nearly reached/);
      await rig.servesOn();
      expect(await rig.save()).toBe('ok');
      for (const socket of sockets) socket.destroy();
      await expect.poll(() => rig.welcomes().catch(() => false), PATIENCE).toBe(true);
      expect(rig.log.match(/Connections are refused/g)).toHaveLength(1);
    });
  },
);
