/** ioredis's way to a server of the same process without a socket: what its option `Connector` takes. */
import type { Duplex } from 'node:stream';

/** @param connect undefined: the server has ended */
export function connectorTo(connect: () => Duplex | undefined): new () => object {
  return class {
    private stream: Duplex | undefined = undefined;

    async connect(): Promise<Duplex> {
      this.stream = connect();
      if (this.stream === undefined) throw new Error('The server is closed.');
      return Object.assign(this.stream, { setKeepAlive() {}, setNoDelay() {} });
    }

    /** Whether it is the kind of server that was wanted. */
    check(): boolean {
      return true;
    }

    disconnect(): void {
      this.stream?.end();
    }
  };
}
