/**
 * TEST_IO_THREADS=4 enables I/O threads on the servers of the differential and crash tests, and on
 * all that `Opened` creates. The tests must then run on a Node.js version that supports I/O
 * threads.
 */
import { handsOverSockets } from '../../src/server/io-threads/io-threads.js';

export const IO_THREADS = Number(process.env.TEST_IO_THREADS ?? 1);
/** For `createServer`. */
export const THREADS = IO_THREADS > 1 ? { 'io-threads': IO_THREADS } : {};

if (IO_THREADS > 1 && !handsOverSockets(process.versions.node)) {
  throw new Error(`TEST_IO_THREADS would test nothing on Node.js ${process.version}`);
}
