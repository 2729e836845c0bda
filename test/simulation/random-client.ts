/** A client that changes data of all types at random, and doesn't wait for answers. */
import type { Duplex } from 'node:stream';
import { encodeRequest } from '../../src/resp/encode-request.js';
import type { Request } from '../differential/requests.js';
import { RandomWrites } from '../interchange/replication/random-writes.js';
import type { Network } from './network.js';
import type { Draws } from './random.js';
import { SERVER_PORT } from './whole-server.js';
import type { Host } from './world.js';

const DATA = { keys: 3, members: 12, scripts: 0, version: '7.2.6' };
/** The reconnect delay and the mean lifetime of a connection, in ms. */
const PAUSE_MS = 100;
const STAY_MS = 3000;
const REQUESTS_AT_ONCE = 3;
/** The probability of giving a key a short TTL, and its maximum in ms. */
const EXPIRES = 0.1;
const LIFE_MS = 1000;
const GROUPS = ['string', 'list', 'hash', 'set', 'sorted-set', 'stream', 'geo'];

export class RandomClient {
  private readonly writes: RandomWrites;
  private isOver = false;

  /** @param server returns the address to write to @param gapUs the mean time between writes */
  constructor(
    private readonly network: Network,
    private readonly host: Host,
    private readonly server: () => string,
    private readonly gapUs: number,
    private readonly draws: Draws,
  ) {
    host.isUp = true;
    this.writes = new RandomWrites(draws, DATA);
  }

  connect(): void {
    const { draws, host, network } = this;
    const stream = network.connect(host, this.server(), SERVER_PORT, () => this.write(stream));
    stream.on('error', () => {});
    stream.on('close', () => this.after(PAUSE_MS * 1000, () => this.connect()));
    stream.resume();
    this.after(draws.about(STAY_MS) * 1000, () => stream.destroy());
  }

  /** Writes no more. */
  stop(): void {
    this.isOver = true;
  }

  private write(stream: Duplex): void {
    if (stream.destroyed) return;
    const { draws } = this;
    if (draws.chance(EXPIRES)) {
      const key = `${draws.pick(GROUPS)}:${draws.below(DATA.keys)}`;
      stream.write(encodeRequest('PEXPIRE', key, String(draws.between(1, LIFE_MS))));
    }
    for (let count = draws.between(1, REQUESTS_AT_ONCE); count > 0; count--) {
      for (const request of this.writes.next()) {
        if (!isKeptBack(request)) stream.write(encodeRequest(...request));
      }
    }
    this.after(draws.about(this.gapUs), () => this.write(stream));
  }

  private after(us: number, run: () => void): void {
    this.network.world.after(us, this.host, 'client', () => {
      if (!this.isOver) run();
    });
  }
}

/**
 * As in Redis, a BITFIELD that grows a string and then fails with OVERFLOW FAIL changes only the
 * master.
 */
function isKeptBack(request: Request): boolean {
  const words = request.map((word) => word.toString('latin1').toLowerCase());
  return words[0] === 'bitfield' && words.includes('fail');
}
