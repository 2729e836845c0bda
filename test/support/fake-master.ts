/**
 * A fake master for replica tests, which script what it sends over in-memory connections. Either the
 * replica connects through `dial` and the test plays the handshake, or `begin` and `resume` skip the
 * handshake, so that everything sent is the replication stream. Methods act on the latest connection.
 */
import type { Duplex } from 'node:stream';
import { encodeRequest } from '../../src/resp/encode-request.js';
import { StreamTransport } from '../../src/server/clients/stream-transport.js';
import type { Transport } from '../../src/server/clients/transport.js';
import type { Dial } from '../../src/server/network/dial.js';
import { streamPair } from '../../src/server/stream-pair.js';
import { pair } from './connection.js';
import { turns } from './wait.js';
import type { WaitingRig } from './waiting-rig.js';

/** The replication ID and offset at which `begin` starts the stream. */
export const ID = 'a'.repeat(40);
export const START = 1000;
const NONE = Buffer.alloc(0);

/** Event-loop turns needed for a message to be received and answered. */
const TURNS = 6;

export function settle(): Promise<void> {
  return turns(TURNS);
}

class FakeConnection {
  /** What the replica has sent, and `taken` has not yet returned. */
  received = '';
  isGone = false;

  constructor(
    readonly stream: Duplex,
    readonly accept?: () => void,
  ) {
    stream.on('data', (chunk: Buffer) => (this.received += chunk.toString('latin1')));
    stream.on('close', () => (this.isGone = true));
    stream.on('error', () => {});
  }
}

export class FakeMaster {
  /** The number of bytes sent. */
  sent = 0;
  readonly connections: FakeConnection[] = [];
  readonly dial: Dial = (_target, onReady) => {
    const [near, far] = streamPair();
    this.connections.push(new FakeConnection(far, onReady));
    return near;
  };

  /** Connects as after a full sync. */
  static begin({ server }: WaitingRig): FakeMaster {
    const master = new FakeMaster();
    server.replication.applier.begin(master.connect(), NONE, { id: ID, offset: START, db: 0 });
    return master;
  }

  /** Connects as after a partial resync. */
  static resume({ server }: WaitingRig, id?: string): FakeMaster {
    const master = new FakeMaster();
    server.replication.applier.resume(master.connect(), NONE, id);
    return master;
  }

  /** The most recent connection. */
  get last(): FakeConnection {
    return this.connections.at(-1)!;
  }

  async accept(): Promise<void> {
    this.last.accept!();
    await settle();
  }

  /** Answers the handshake up to PSYNC, as Redis does. */
  async shakeHands(): Promise<void> {
    await this.accept();
    await this.say('+PONG\r\n', '+OK\r\n'.repeat(3));
    if (this.last.received.includes('check-history')) await this.say('-ERR Unrecognized\r\n');
  }

  /** Writes each text, and lets the replica process it before the next. */
  async say(...texts: (string | Buffer)[]): Promise<void> {
    for (const text of texts) {
      this.write(text);
      await settle();
    }
  }

  /** Writes space-separated commands as RESP. */
  send(...requests: string[]): void {
    for (const request of requests) this.write(encodeRequest(...request.split(' ')));
  }

  write(data: string | Uint8Array): void {
    this.sent += data.length;
    this.last.stream.write(typeof data === 'string' ? Buffer.from(data, 'latin1') : data);
  }

  /** Returns what the replica has sent since the last call. */
  taken(): string {
    const { received } = this.last;
    this.last.received = '';
    return received;
  }

  /** Returns the offsets acknowledged since the last call. */
  acked(): string[] {
    const acks = this.taken().matchAll(/REPLCONF\r\n\$3\r\nACK\r\n\$\d+\r\n(\d+)/g);
    return [...acks].map(([, offset]) => offset!);
  }

  hangUp(): void {
    this.last.stream.destroy();
  }

  /** @returns the replica's end of a new connection */
  private connect(): Transport {
    const [mine, its] = pair();
    this.connections.push(new FakeConnection(mine));
    return new StreamTransport(its);
  }
}
