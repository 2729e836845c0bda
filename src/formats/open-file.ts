/** A descriptor for `using`, which closes it at the end of the block. */
import type { Disk } from './disk.js';

export function openFile(
  disk: Disk,
  ...how: Parameters<Disk['open']>
): Disposable & { fd: number } {
  const fd = disk.open(...how);
  return { fd, [Symbol.dispose]: () => disk.close(fd) };
}
