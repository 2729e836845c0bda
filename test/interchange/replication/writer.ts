/** A seeded client that sends random writes to all data types. */
import { Random } from '../../differential/random.js';
import type { Request } from '../../differential/requests.js';
import type { RespClient } from '../../support/resp-client.js';
import { RandomWrites } from './random-writes.js';

const BATCH = 200;
const DATA = { keys: 20, members: 300, scripts: 0.03 };

export class Writer {
  /** Number of commands sent. */
  sent = 0;
  private readonly writes: RandomWrites;

  /** @param version version of the oldest server; commands that it lacks are not sent */
  constructor(seed: number, version: string) {
    this.writes = new RandomWrites(new Random(seed), { ...DATA, version });
  }

  /** Sends at least `count` commands and waits for the replies, ignoring errors. */
  async write(client: RespClient, count: number): Promise<void> {
    const until = this.sent + count;
    while (this.sent < until) {
      const requests: Request[] = [];
      while (requests.length < BATCH) requests.push(...this.writes.next());
      this.sent += requests.length;
      await Promise.all(requests.map((request) => client.send(...request)));
    }
  }
}
