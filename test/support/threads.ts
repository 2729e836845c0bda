/**
 * TEST_IO_THREADS=4 enables I/O threads on the servers of the differential and crash tests, and on
 * all that `Opened` creates.
 */
export const IO_THREADS = Number(process.env.TEST_IO_THREADS ?? 1);
/** For `createServer`. */
export const THREADS = IO_THREADS > 1 ? { 'io-threads': IO_THREADS } : {};
