/**
 * A server with clients that read only on demand, for tests of output buffers and backpressure.
 * After `stopReading` a connection accepts one more chunk, and the next only after `read`.
 */
import { tmpdir } from 'node:os';
import { Duplex } from 'node:stream';
import { Server } from '../../src/app/server.js';
import type { ServerOptions } from '../../src/app/server-options.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Config } from '../../src/server/config/config.js';
import type { DirectiveOptions } from '../../src/server/config/directives/index.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { InProcessLauncher } from './in-process-worker.js';
import { setDirective } from './set-directive.js';
import { turns } from './wait.js';

/** Event-loop turns needed for an in-memory round trip. */
const TURNS = 4;

export class SlowClient {
  /** Bytes received. */
  received = 0;
  text = '';
  isClosed = false;
  private taken: (() => void)[] = [];
  private reads = true;
  private readonly stream: Duplex;

  constructor(server: Server) {
    this.stream = new Duplex({
      read() {},
      write: (chunk: Buffer, _encoding, done) => {
        this.received += chunk.length;
        if (this.text.length < 1e6) this.text += chunk.toString('latin1');
        if (this.reads) done();
        else this.taken.push(done);
      },
    });
    this.stream.on('close', () => {
      this.isClosed = true;
    });
    server.attach(this.stream);
  }

  /** Sends raw bytes. */
  send(text: string | Buffer): void {
    this.stream.push(text);
  }

  /** Whether the server is reading from this client. */
  get isRead(): boolean {
    return !this.stream.isPaused();
  }

  /** The bytes that were sent, and that the server has not read yet. */
  get unreadBytes(): number {
    return this.stream.readableLength;
  }

  /** Stops reading after one more chunk. */
  stopReading(): void {
    this.reads = false;
  }

  /** Resumes reading. */
  read(): void {
    this.reads = true;
    for (const done of this.taken.splice(0)) done();
  }

  hangUp(): void {
    this.stream.destroy();
  }
}

export class SlowRig {
  readonly clock = new ManualClock(1_700_000_000_000);
  readonly server: Server;
  /** The lines of the server log. */
  readonly logged: string[] = [];
  /** The server's snapshot workers. */
  readonly workers = new InProcessLauncher();
  private readonly clients: SlowClient[] = [];

  constructor(
    directives: DirectiveOptions = {},
    outputBudgetBytes?: number,
    options: Partial<ServerOptions> = {},
  ) {
    const config = new Config({ workingDirectory: tmpdir(), directories: nodeFiles() });
    for (const [name, value] of Object.entries(directives)) {
      setDirective(config, name, value);
    }
    const say = (line: string) => void this.logged.push(line);
    const log = { ...silentLog, notice: say, warning: say };
    const { clock, workers } = this;
    const parts = { config, clock, log, workers };
    this.server = new Server({ ...parts, debugArena: true, outputBudgetBytes, ...options });
    this.server.cron.start();
  }

  connect(): SlowClient {
    const client = new SlowClient(this.server);
    this.clients.push(client);
    return client;
  }

  settle(): Promise<void> {
    return turns(TURNS);
  }

  async advance(ms: number): Promise<void> {
    this.clock.advance(ms);
    await this.settle();
  }

  /** Sends an inline request and returns the reply. */
  async ask(client: SlowClient, request: string): Promise<string> {
    client.text = '';
    client.send(`${request}\r\n`);
    await this.settle();
    return client.text;
  }

  async close(): Promise<void> {
    for (const client of this.clients) client.hangUp();
    await this.server.stop();
  }
}
