/**
 * Has the web face follow `http-port` and `http-bind`. Its code is loaded when there is a port to
 * listen on for the first time: who doesn't use it starts no later for it.
 */
import type { Server } from '../app/server.js';
import { ListenError } from '../server/network/listeners.js';
import type { WebServer } from './web-server.js';

export interface HttpPortOptions {
  /** Whether port 0 means "any free port", and not "no HTTP". */
  readonly zeroIsAny: boolean;
  /** Whether the process goes on while it listens. */
  readonly keepsProcess: boolean;
}

export class HttpPort {
  private web: WebServer | undefined = undefined;

  constructor(
    private readonly server: Server,
    private readonly options: HttpPortOptions = { zeroIsAny: false, keepsProcess: true },
  ) {
    server.config.onChange(['http-port', 'http-bind'], () => this.restart(), true);
  }

  /** The port in use, 0 when there is none. */
  get port(): number {
    return this.web?.port ?? 0;
  }

  /** Listens, if there is a port to listen on. @throws ListenError when that can't be had */
  async start(): Promise<void> {
    const port = this.server.config.values['http-port'];
    if (port === 0 && !this.options.zeroIsAny) return;
    const { WebServer } = await import('./web-server.js');
    this.web ??= new WebServer(this.server, this.options);
    try {
      await this.web.start();
    } catch (error) {
      const { address, message } = error as Error & { address?: string };
      throw new ListenError(`port ${port}`, message, 'http', { cause: error, host: address, port });
    }
  }

  async stop(): Promise<void> {
    await this.web?.stop();
  }

  /** @returns what is wrong with the new address, in words for CONFIG SET */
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
