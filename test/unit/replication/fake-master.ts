/** A fake master: whatever it sends is the replication stream. */
import type { Duplex } from 'node:stream';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import { StreamTransport } from '../../../src/server/clients/transport.js';
import { pair } from '../../fuzz/connection.js';
import type { WaitingRig } from '../../support/waiting-rig.js';

export const ID = 'a'.repeat(40);
export const START = 1000;
const NONE = Buffer.alloc(0);

export class FakeMaster {
  sent = 0;
  private text = '';
  private constructor(private readonly stream: Duplex) {
    stream.on('data', (chunk: Buffer) => {
      this.text += chunk.toString('latin1');
    });
    stream.on('error', () => {});
  }

  /** Connects as after a full sync. */
  static begin({ server }: WaitingRig, start = START, rest = NONE): FakeMaster {
    const [mine, its] = pair();
    const fake = new FakeMaster(mine);
    server.replication.applier.begin(StreamTransport.over(its), rest, {
      id: ID,
      offset: start,
      db: 0,
    });
    return fake;
  }

  /** Connects as after a partial resync. */
  static resume({ server }: WaitingRig, id?: string, rest = NONE): FakeMaster {
    const [mine, its] = pair();
    const fake = new FakeMaster(mine);
    server.replication.applier.resume(StreamTransport.over(its), rest, id);
    return fake;
  }

  send(...requests: string[]): void {
    for (const request of requests) this.write(encodeRequest(...request.split(' ')));
  }

  write(bytes: Uint8Array): void {
    this.sent += bytes.length;
    this.stream.write(bytes);
  }

  /** Returns what the replica has sent since the last call. */
  taken(): string {
    const { text } = this;
    this.text = '';
    return text;
  }

  /** Returns the offsets acknowledged since the last call. */
  acked(): string[] {
    const acks = this.taken().matchAll(/REPLCONF\r\n\$3\r\nACK\r\n\$\d+\r\n(\d+)/g);
    return [...acks].map(([, offset]) => offset!);
  }

  hangUp(): void {
    this.stream.destroy();
  }
}
