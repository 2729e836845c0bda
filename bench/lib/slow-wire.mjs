/** A TCP proxy that limits the bandwidth from the target to the client. */
import { connect, createServer } from 'node:net';

export class SlowWire {
  /**
   * @param {number} target @param {number} bytesPerSecond
   * @returns {Promise<SlowWire>}
   */
  static async to(target, bytesPerSecond) {
    const server = createServer();
    const wire = new SlowWire(server, target, bytesPerSecond);
    await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(undefined)));
    return wire;
  }

  /** @param {import('node:net').Server} server @param {number} target @param {number} bytesPerSecond */
  constructor(server, target, bytesPerSecond) {
    this.server = server;
    this.target = target;
    this.bytesPerSecond = bytesPerSecond;
    /** @type {Set<import('node:net').Socket>} */
    this.sockets = new Set();
    server.on('connection', (near) => this.#join(near));
  }

  get port() {
    const address = this.server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  close() {
    for (const socket of this.sockets) socket.destroy();
    this.server.close();
  }

  /** @param {import('node:net').Socket} near */
  #join(near) {
    const far = connect(this.target, '127.0.0.1');
    for (const [socket, other] of [
      [near, far],
      [far, near],
    ]) {
      this.sockets.add(socket);
      socket.on('error', () => other.destroy());
      socket.on('close', () => {
        this.sockets.delete(socket);
        other.destroy();
      });
    }
    near.pipe(far);
    far.on('data', (chunk) => {
      near.write(chunk);
      const ms = (chunk.length / this.bytesPerSecond) * 1000;
      if (ms === 0) return;
      far.pause();
      setTimeout(() => far.resume(), Math.max(ms, 1));
    });
  }
}
