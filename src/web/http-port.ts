/**
 * Starts, stops and restarts the HTTP server according to `http-port` and `http-bind`. The server's
 * code is loaded lazily, when a port is first set, so it adds no startup time if unused.
 */
import type { Server } from '../app/server.js';
import { retryFreePort } from '../server/network/listeners.js';
import { ListenError } from '../server/startup-errors.js';
import type { WebServer } from './web-server.js';

export class HttpPort {
  private web: WebServer | undefined = undefined;

  constructor(
    private readonly server: Server,
    private readonly keepsProcess: boolean,
  ) {
    server.config.onChange(['http-port', 'http-bind'], () => this.restart(), true);
  }

  /** The port in use; 0 if not listening. */
  get port(): number {
    return this.web?.port ?? 0;
  }

  /**
   * Listens if a port is configured.
   * @param zeroIsAny whether to take a free port otherwise, which becomes the configured one
   * @throws ListenError if it cannot be bound
   */
  async start(zeroIsAny = false): Promise<void> {
    const port = this.server.config.values['http-port'];
    if (port === 0 && !zeroIsAny) return;
    const { WebServer } = await import('./web-server.js');
    this.web ??= new WebServer(this.server, { keepsProcess: this.keepsProcess });
    try {
      await retryFreePort(port, () => this.web!.start());
    } catch (error) {
      const { address, message } = error as Error & { address?: string };
      throw new ListenError(`port ${port}`, message, 'http', { cause: error, host: address, port });
    }
    this.server.config.force('http-port', this.port);
  }

  async stop(): Promise<void> {
    await this.web?.stop();
  }

  /** Answers the requests that arrived while the server was paused. */
  serveHeld(): void {
    this.web?.serveHeld();
  }

  dropConnections(): void {
    this.web?.dropConnections();
  }

  /** @returns the error message for CONFIG SET if the new address cannot be used */
  private async restart(): Promise<string | undefined> {
    try {
      await this.stop();
      await this.start();
      return undefined;
    } catch (error) {
      const reason = error instanceof ListenError ? error.reason : (error as Error).message;
      return `Can't listen for HTTP: ${reason}`;
    }
  }
}
