/**
 * TEST_IO_THREADS=4 gives I/O threads to the servers of the differential and crash tests, and to all that
 * `Opened` makes. The tests themselves have to run on a Node.js that can do it.
 */
import { handsOverSockets } from '../../src/server/io-threads/io-threads.js';

export const IO_THREADS = Number(process.env.TEST_IO_THREADS ?? 1);
/** For `createServer`. */
export const THREADS = IO_THREADS > 1 ? { 'io-threads': IO_THREADS } : {};

if (IO_THREADS > 1 && !handsOverSockets(process.versions.node)) {
  throw new Error(`TEST_IO_THREADS would test nothing on Node.js ${process.version}`);
}
