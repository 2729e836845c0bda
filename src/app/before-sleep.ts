/**
 * The end of a turn (an event-loop iteration), before the process waits for I/O. It corresponds to
 * Redis's beforeSleep, and is where output leaves the process.
 *
 * The order of the steps matters:
 *
 *     step                                                    reason
 *     0  cluster: save nodes.conf, redirect blocked clients   they must not be served from slots that have moved
 *        replica: apply the input that a lost link has left   before a waiting client starts another script
 *     1  serve blocked clients whose keys are ready           their writes belong to this turn
 *        answer WAIT, and resume unblocked clients            a pipeline's next replies share one write
 *     2  run the fast expire cycle
 *     3  send broadcast invalidations (client tracking)       before replies that reveal the change
 *     4  propagate expirations and evictions                  all of the turn's changes are then known
 *        group: release output, acknowledge, change the term  it needs the turn's final offset
 *        group: a durable master sends the stream             its fsync and the members' then overlap
 *     5  write the AOF                                        a reply must imply that the write is in the AOF
 *     6  send the replication stream                          replicas never get what a crash here would lose
 *     7  answer WAITAOF                                       step 5 may have synced its writes
 *     8  send replies, then pub/sub messages
 *     9  evict clients (maxmemory-clients)                    after their buffers have drained as far as possible
 *    10  pack the values that long reads have opened
 */

import type { Cluster } from '../cluster/cluster.js';
import type { ExpireCycle } from '../keyspace/expire-cycle.js';
import type { OpenValues } from '../keyspace/packing/open-values.js';
import type { AppendOnly } from '../persistence/aof/append-only.js';
import type { Replication } from '../replication/replication.js';
import type { Blocking } from '../server/blocking/blocking.js';
import type { Clients } from '../server/clients/clients.js';
import { NONE_HELD, type Turn } from '../server/clients/turn.js';
import type { Propagation } from '../server/propagation/propagation.js';
import type { Scripting } from '../server/scripting/scripting.js';
import type { Tracking } from '../server/tracking/tracking.js';

export interface BeforeSleepParts {
  readonly appendOnly: AppendOnly;
  readonly blocking: Blocking;
  readonly clients: Clients;
  readonly cluster: Cluster | undefined;
  readonly expireCycle: ExpireCycle;
  readonly openValues: OpenValues;
  readonly propagation: Propagation;
  readonly replication: Replication;
  readonly scripting: Scripting;
  readonly tracking: Tracking;
  readonly turn: Turn;
}

/** @returns the function that `turn` runs at its end */
export function beforeSleep(parts: BeforeSleepParts): () => void {
  const { appendOnly, blocking, clients, expireCycle, propagation } = parts;
  const { cluster, replication, scripting, tracking, turn } = parts;
  return () => {
    cluster?.beforeSleep();
    replication.applier.catchUp();
    if (blocking.hasReady) blocking.serve();
    if (replication.waits.count > 0) replication.waits.answer();
    clients.runReady();
    expireCycle.fast();
    // A suspended script may still change its keys again.
    if (!scripting.isSuspended) tracking.broadcast();
    propagation.propagatePending();
    const { member } = replication;
    if (member !== undefined) {
      member.endTurn();
      if (replication.hasReplicas && member.files.isDurable) replication.send(NONE_HELD);
    }
    const heldFrom = appendOnly.isFed ? appendOnly.flush() : NONE_HELD;
    if (replication.hasReplicas) replication.send(heldFrom);
    if (replication.waits.count > 0) replication.waits.answer();
    turn.send(heldFrom);
    clients.endTurn();
    parts.openValues.packExcess();
  };
}
