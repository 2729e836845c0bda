/**
 * Ports for servers that must know their port before they listen.
 *
 * A port from `listen(0)` will not do: once it is closed, the kernel may return it again, to the
 * same test or to another worker. These ports lie below the ephemeral range. Each vitest worker
 * steps through a range of its own, and skips the ports that are in use.
 */
import { createServer } from 'node:net';

const FIRST_PORT = 10_000;
const BUS_OFFSET = 10_000;
const RANGES = 4;
const RANGE_SIZE = BUS_OFFSET / RANGES;

const range = Number(process.env.VITEST_POOL_ID ?? 0) % RANGES;
const start = FIRST_PORT + range * RANGE_SIZE;
/** Starts at a different place in each process, so that concurrent vitest runs seldom meet. */
let offset = (process.pid * 97) % RANGE_SIZE;

export function isPortFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });
}

/** The first of `count` consecutive free loopback ports whose cluster bus ports are also free. */
export async function freePort(count = 1): Promise<number> {
  for (let tried = 0; tried < RANGE_SIZE; tried += count) {
    if (offset + count > RANGE_SIZE) offset = 0;
    const first = start + offset;
    offset += count;
    const ports = Array.from({ length: count }, (_, i) => [first + i, first + i + BUS_OFFSET]);
    if ((await Promise.all(ports.flat().map(isPortFree))).every(Boolean)) return first;
  }
  throw new Error(`No ${count} free ports between ${start} and ${start + RANGE_SIZE - 1}.`);
}
