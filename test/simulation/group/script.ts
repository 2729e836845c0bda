/** Lets clients, the operator and stories be written as async functions that wait in simulated time. */
import type { Command } from '../../linearizability/operation.js';
import { type Reply, RespClient } from '../../support/resp-client.js';
import type { Network } from '../network.js';
import { SERVER_PORT } from '../ports.js';
import type { Host, World } from '../world.js';

const POLL_MS = 20;

export class Script {
  readonly world: World;

  constructor(readonly network: Network) {
    this.world = network.world;
  }

  /** Runs `task` beside the others. Its rejection fails the run. */
  spawn(task: Promise<unknown>): void {
    task.catch((error) => this.world.fail(error));
  }

  /** Runs the world until `task` is done, or the run has failed. */
  async finish(task: Promise<unknown>): Promise<void> {
    const { world } = this;
    let isDone = false;
    this.spawn(task.then(() => (isDone = true)));
    while (!isDone && world.failure === undefined) await world.run(world.nowUs + POLL_MS * 1000);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.after(ms * 1000, undefined, 'script', resolve));
  }

  /** @returns whether `holds` has become true within `ms` */
  async until(holds: () => boolean, ms: number): Promise<boolean> {
    for (let left = ms; left > 0 && !holds(); left -= POLL_MS) await this.sleep(POLL_MS);
    return holds();
  }

  connect(from: Host, to: Host, port = SERVER_PORT): RespClient {
    return new RespClient(this.network.connect(from, to.address, port, () => {}));
  }

  /** @returns undefined if the connection breaks, or at the timeout, which closes it */
  async send(
    to: RespClient,
    commands: readonly Command[],
    ms: number,
  ): Promise<Reply[] | undefined> {
    const timeout = this.world.after(ms * 1000, undefined, 'timeout', () => to.close());
    try {
      return (await to.pipeline(commands)).map(({ reply }) => reply);
    } catch {
      return undefined;
    } finally {
      timeout.isCancelled = true;
    }
  }
}
