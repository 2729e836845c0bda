/**
 * Runs the requests of the control channel on a server. Faults, snapshots and recordings stay here, and the
 * handle refers to them by ID.
 */
import type { Fault, RespdServer, Snapshot } from '../server-types.js';
import { nextTurn } from '../until.js';
import type { Request } from './protocol.js';

export class Controller {
  private readonly faults = new Map<unknown, Fault>();
  private readonly snapshots = new Map<unknown, Snapshot>();
  private readonly recordings = new Map<unknown, string[][]>();
  private lastId = 0;

  /** @param initial the data that `reset` restores; undefined for none */
  constructor(
    private readonly server: RespdServer,
    private readonly initial: Snapshot | undefined,
  ) {}

  async run([method, ...args]: Request): Promise<unknown> {
    const { server } = this;
    // The server's methods validate their arguments.
    const forward = <Result>(name: keyof RespdServer): Result =>
      Reflect.apply(server[name] as () => Result, server, args);
    switch (method) {
      case 'advance':
      case 'call':
      case 'callWith':
      case 'dropConnections':
      case 'flush':
      case 'keys':
      case 'kill':
      case 'pause':
      case 'restart':
      case 'resume':
      case 'waitFor':
        return forward(method);
      case 'delay':
      case 'fail':
      case 'hang':
        return this.keep(this.faults, forward<Fault>(method));
      case 'end':
        return this.endFault(args[0]);
      case 'record':
        return this.keep(this.recordings, server.record());
      case 'commands':
        return this.recordings.get(args[0]);
      case 'snapshot': {
        const snapshot = server.snapshot();
        return { takenMs: snapshot.takenMs, id: this.keep(this.snapshots, snapshot) };
      }
      case 'restore':
        return server.restore(this.snapshots.get((args[0] as { id?: number })?.id)!);
      case 'reset':
        return this.reset();
      default:
        throw new TypeError(`The server has no method ${method}. Is respd installed twice?`);
    }
  }

  private keep<Value>(map: Map<unknown, Value>, value: Value): number {
    map.set(++this.lastId, value);
    return this.lastId;
  }

  private endFault(id: unknown): void {
    this.faults.get(id)?.end();
    this.faults.delete(id);
  }

  private async reset(): Promise<void> {
    for (const id of this.faults.keys()) this.endFault(id);
    await this.server.resume();
    try {
      this.server.call('PING');
    } catch {
      // The server was killed or shut down, or is stuck in a script.
      // The data is replaced below, so it need not survive a script that has written half of it.
      await this.server
        .restart()
        .catch((error) => this.server.restart({ data: false }).catch(() => Promise.reject(error)));
    }
    // Commands that were held must run before the data is replaced.
    await nextTurn();
    await nextTurn();
    if (this.initial === undefined) this.server.flush();
    else this.server.restore(this.initial);
  }
}
