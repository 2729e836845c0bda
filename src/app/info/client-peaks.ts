/**
 * The largest query buffer and output buffer of any client in the last eight seconds, for INFO's
 * `client_recent_max_*`. The cron samples all clients once a second.
 */
import type { ClientRegistry } from '../../server/api/client.js';
import type { Clock } from '../../server/api/clock.js';
import type { Cron } from '../../server/cron.js';

const SECONDS = 8;

export class ClientPeaks {
  private readonly input = new Float64Array(SECONDS);
  private readonly output = new Float64Array(SECONDS);

  constructor(
    private readonly clients: Pick<ClientRegistry, 'all'>,
    private readonly clock: Clock,
  ) {}

  schedule(cron: Cron): void {
    cron.every(1000, () => this.sample());
  }

  sample(): void {
    const slot = Math.floor(this.clock.monotonicNow() / 1000) % SECONDS;
    let input = 0;
    let output = 0;
    for (const client of this.clients.all()) {
      input = Math.max(input, client.queryBufferBytes + client.input.freeBytes);
      output = Math.max(output, client.output.bytes);
    }
    this.input[slot] = input;
    this.output[slot] = output;
  }

  get maxInputBytes(): number {
    return Math.max(...this.input);
  }

  get maxOutputBytes(): number {
    return Math.max(...this.output);
  }
}
