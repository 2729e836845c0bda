/** Advances a manual clock, and waits for the file lookups that each second starts in the background. */

import { statInBackground } from '../../src/formats/background-stat.js';
import type { RespdServer } from '../../src/index.js';

export async function passSeconds(server: RespdServer, seconds: number): Promise<void> {
  for (let i = 0; i < seconds; i++) {
    server.advance(1000);
    // Lookups finish in order.
    await new Promise((done) => statInBackground('.', done));
  }
}
