/** A class for the `Connector` option of ioredis. It connects to a server in the same process without a socket. */
import type { Duplex } from 'node:stream';

/** @param connect opens an in-memory connection, or returns undefined if the server is closed */
export function connectorTo(connect: () => Duplex | undefined): new () => object {
  return class {
    private stream: Duplex | undefined = undefined;

    async connect(): Promise<Duplex> {
      this.stream = connect();
      if (this.stream === undefined) throw new Error('The server is closed.');
      return Object.assign(this.stream, { setKeepAlive() {}, setNoDelay() {} });
    }

    /** ioredis calls this to check the server's role, which matters only with Sentinels. */
    check(): boolean {
      return true;
    }

    disconnect(): void {
      this.stream?.end();
    }
  };
}
