/**
 * The control port: a second, small server on 127.0.0.1 with a random password. It has RESPD and the commands
 * that client libraries send when they connect. Faults and outages of the server do not affect it.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { Server } from '../../app/server.js';
import { coreCommands } from '../../commands/index.js';
import { nodeDisk } from '../../formats/disk.js';
import { NO_SHELL, ProcessLauncher } from '../../formats/snapshot/process-launcher.js';
import { readSettings } from '../../library/boot.js';
import { RealClock } from '../../server/clock/clock.js';
import { nodeFiles } from '../../server/config/node-files.js';
import { silentLog } from '../../server/log/silent-log.js';
import { CONTROL_HOST } from '../remote/descriptor.js';
import { controlCommand } from './command.js';
import type { ControlOwner } from './control.js';

const SECRET_BYTES = 16;

export class ControlPort {
  readonly secret = randomBytes(SECRET_BYTES).toString('hex');
  private readonly listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
    this.accept(socket),
  );
  /** Created for the first connection, because many tests use no control. */
  private server: Server | undefined = undefined;

  constructor(private readonly owner: ControlOwner) {}

  /** Does not keep the process alive. @returns the port */
  async listen(): Promise<number> {
    await once(this.listener.listen({ host: CONTROL_HOST, port: 0, exclusive: true }), 'listening');
    return (this.listener.unref().address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    this.listener.close();
    await this.server?.stop();
  }

  private accept(socket: Socket): void {
    this.server ??= this.makeServer();
    this.server.attach(socket.unref());
  }

  private makeServer(): Server {
    const options = { requirepass: this.secret, save: '', databases: 1 };
    const { config } = readSettings({ options }, nodeFiles());
    const handshake = coreCommands.filter(
      ({ group, name }) => group === 'connection' || name === 'info' || name === 'command',
    );
    return new Server({
      config,
      clock: new RealClock(false),
      log: silentLog,
      commands: [...handshake, controlCommand(this.owner, true)],
      workers: new ProcessLauncher({ disk: nodeDisk, log: silentLog }, NO_SHELL),
      keepsProcess: false,
    });
  }
}
