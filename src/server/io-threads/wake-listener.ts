/** Node.js has no `socketpair`: two threads meet at a Unix socket, in a folder that only this user may enter. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UNIX_PATH_MAX_BYTES } from '../network/listeners.js';

export class WakeListener {
  private readonly server = createServer({ pauseOnConnect: true });
  private folder: string | undefined = undefined;

  /** @returns the socket's path; undefined: there is no place for one, as on a disk that is read-only */
  async open(onSocket: (socket: Socket) => void): Promise<string | undefined> {
    try {
      this.folder = mkdtempSync(join(tmpdir(), 'respd-io-'));
      const path = join(this.folder, 's');
      if (Buffer.byteLength(path) >= UNIX_PATH_MAX_BYTES) return undefined;
      await once(this.server.once('connection', onSocket).listen(path), 'listening');
      return path;
    } catch {
      return undefined;
    }
  }

  /** The connection stays. */
  close(): void {
    this.server.close();
    if (this.folder !== undefined) rmSync(this.folder, { recursive: true, force: true });
  }
}
