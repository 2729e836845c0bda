/** The one address of `createGroup`: a TCP balancer in front of the members' `synchronous-port`. TLS passes through. */
import { connect, type Socket } from 'node:net';
import type { Log } from '../../server/api/log.js';
import { PortListener } from '../../server/network/listeners.js';

export class Balancer {
  port = 0;
  private readonly listener: PortListener;
  private readonly sockets = new Set<Socket>();
  private host = '';

  /** @param choose returns the port for a new connection, or undefined to close it */
  constructor(
    log: Log,
    private readonly choose: () => number | undefined,
  ) {
    const onSocket = (socket: Socket) => this.accept(socket);
    this.listener = new PortListener({ kind: 'synchronous', log, keepsProcess: false, onSocket });
  }

  /** It has only the members' host, so that it makes no other machine's client look local. @throws ListenError */
  async listen(host: string, port: number): Promise<void> {
    await this.listener.listen({ bind: [host], port });
    [this.host, this.port] = [host, this.listener.port];
  }

  close(): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    return this.listener.close();
  }

  private accept(client: Socket): void {
    const port = this.choose();
    if (port === undefined) return void client.destroy();
    const member = connect({ host: this.host, port, noDelay: true });
    this.copy(client.setNoDelay(), member);
    this.copy(member, client);
  }

  private copy(from: Socket, to: Socket): void {
    this.sockets.add(from.unref());
    from.on('error', () => {}).pipe(to);
    from.on('close', () => {
      this.sockets.delete(from);
      to.destroySoon();
    });
  }
}
