/**
 * C11, no flood: in any simulated second a node sends at most MAX_PACKETS to another one.
 *
 * A node that answers the backlog of a healed link stays well below that. Two nodes that answer each other's
 * packets in a loop send more than a thousand.
 */
import { type Host, Violation } from '../world.js';

const MAX_PACKETS = 200;
const WINDOW_US = 1_000_000;

export class PacketBound {
  /** By the indexes of sender and receiver. */
  private readonly windows: { fromUs: number; packets: number }[][] = [];

  count(from: Host, to: Host): void {
    const { nowUs } = from.world;
    const window = ((this.windows[from.index] ??= [])[to.index] ??= { fromUs: nowUs, packets: 0 });
    if (nowUs - window.fromUs >= WINDOW_US) Object.assign(window, { fromUs: nowUs, packets: 0 });
    if (++window.packets <= MAX_PACKETS) return;
    throw new Violation(`C11: ${from.name} floods ${to.name} with packets`);
  }
}
