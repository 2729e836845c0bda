/**
 * Orders the changes that clients send to different masters. Each coordinator takes the lock of the reachable
 * master with the lowest node ID. If two disagree about that node, the versions still converge (entry.ts).
 */
import type { Work } from '../../datastructs/work.js';
import type { ClientApi } from '../../server/api/client.js';
import type { Client } from '../../server/clients/client.js';
import type { DefinitionParts } from './parts.js';

/** In units of `cluster-query-timeout`: a coordinator that has stalled loses the lock after this long. */
const LEASE_TIMEOUTS = 4;

export class ChangeLock {
  private owner: Client | undefined = undefined;
  private untilMs = 0;

  constructor(private readonly parts: DefinitionParts) {}

  *acquire(client: ClientApi): Work {
    const { clock, config, waits } = this.parts;
    yield* waits.until(() => (this.owner?.closed ?? true) || clock.monotonicNow() > this.untilMs);
    this.owner = client as Client;
    this.untilMs = clock.monotonicNow() + LEASE_TIMEOUTS * config.values['cluster-query-timeout'];
  }

  release(client: ClientApi): void {
    if (this.owner === client) this.owner = undefined;
    this.parts.waits.poll();
  }
}
