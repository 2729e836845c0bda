/** A class for the `Connector` option of ioredis. It connects to a server in the same process without a socket. */
import { type Duplex, PassThrough } from 'node:stream';

/** @param connect opens an in-memory connection, unless the server is down for now or closed for good */
export function connectorTo(connect: () => Duplex | 'refused' | 'closed'): new () => object {
  return class {
    /** ioredis reports this error if the stream is already destroyed, and then reconnects. */
    firstError: Error | undefined = undefined;
    private stream: Duplex | undefined = undefined;

    async connect(): Promise<Duplex> {
      const outcome = connect();
      if (outcome === 'closed') throw new Error('The server is closed.');
      this.firstError = outcome === 'refused' ? refusal() : undefined;
      this.stream = outcome === 'refused' ? new PassThrough().destroy() : outcome;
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

function refusal(): Error {
  return Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });
}
