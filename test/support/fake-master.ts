/** A fake master for replica tests. The test scripts what it sends on each connection. */
import type { Duplex } from 'node:stream';
import type { Dial } from '../../src/server/network/dial.js';
import { streamPair } from '../../src/server/stream-pair.js';

/** Event-loop turns needed for a message to be received and answered. */
const TURNS = 6;

export async function settle(): Promise<void> {
  for (let i = 0; i < TURNS; i++) await new Promise((next) => setImmediate(next));
}

export class FakeConnection {
  /** Everything that the replica has sent. */
  sent = '';
  isGone = false;

  constructor(
    private readonly stream: Duplex,
    readonly accept: () => void,
  ) {
    stream.on('data', (chunk: Buffer) => (this.sent += chunk.toString('latin1')));
    stream.on('close', () => (this.isGone = true));
    stream.on('error', () => {});
  }

  say(text: string | Buffer): void {
    this.stream.write(typeof text === 'string' ? Buffer.from(text, 'latin1') : text);
  }

  hangUp(): void {
    this.stream.destroy();
  }
}

export class FakeMaster {
  readonly connections: FakeConnection[] = [];
  readonly dial: Dial = (_target, onReady) => {
    const [near, far] = streamPair();
    this.connections.push(new FakeConnection(far, onReady));
    return near;
  };

  /** The most recent connection. */
  get last(): FakeConnection {
    return this.connections.at(-1)!;
  }

  async accept(): Promise<void> {
    this.last.accept();
    await settle();
  }

  async say(...texts: (string | Buffer)[]): Promise<void> {
    for (const text of texts) {
      this.last.say(text);
      await settle();
    }
  }

  /** Answers the handshake up to PSYNC. */
  async shakeHands(): Promise<void> {
    await this.accept();
    await this.say('+PONG\r\n', '+OK\r\n'.repeat(3));
  }
}
