/**
 * The end of a turn of the event loop, before the process sleeps until something comes: the only place
 * where bytes leave it. Redis's beforeSleep.
 *
 * Each step stands where it does for a reason:
 *
 *     0  a cluster node saves what admins changed, and sends    they must not be served what is elsewhere
 *        waiting clients on whose slots have moved
 *     1  clients that waited for keys get them, and go on       what they change belongs to this turn
 *     2  keys go whose time has come
 *     3  clients that track prefixes are told what has changed  before the replies that would say so
 *     4  what was removed beside commands is passed on          all that the turn has changed is known
 *     5  the append-only file is written                        who reads a reply can rely on it
 *     6  replicas get the stream                                … and never what a crash here takes back
 *     7  clients that waited for the disk or replicas know more    their replies go with the others
 *     8  clients get replies, then messages
 *     9  clients that take too much memory are ended            now that all has been sent that could be
 */
import type { Cluster } from '../cluster/cluster.js';
import type { ExpireCycle } from '../keyspace/expire-cycle.js';
import type { Replication } from '../replication/replication.js';
import type { Blocking } from '../server/blocking/blocking.js';
import type { Clients } from '../server/clients/clients.js';
import { NOBODY, type Turn } from '../server/clients/turn.js';
import type { AppendOnly } from '../server/persistence/aof/append-only.js';
import type { Propagation } from '../server/propagation/propagation.js';
import type { Scripting } from '../server/scripting/scripting.js';
import type { Tracking } from '../server/tracking/tracking.js';

export interface BeforeSleepParts {
  readonly appendOnly: AppendOnly;
  readonly blocking: Blocking;
  readonly clients: Clients;
  readonly cluster: Cluster | undefined;
  readonly expireCycle: ExpireCycle;
  readonly propagation: Propagation;
  readonly replication: Replication;
  readonly scripting: Scripting;
  readonly tracking: Tracking;
  readonly turn: Turn;
}

/** @returns what `turn` is to do at its end */
export function beforeSleep(parts: BeforeSleepParts): () => void {
  const { appendOnly, blocking, clients, expireCycle, propagation } = parts;
  const { cluster, replication, scripting, tracking, turn } = parts;
  return () => {
    cluster?.beforeSleep();
    if (blocking.hasReady) blocking.serve();
    clients.runReady();
    expireCycle.fast();
    // A script that was left in the middle may change its mind about a key.
    if (!scripting.isSuspended) tracking.broadcast();
    propagation.propagatePending();
    const heldFrom = appendOnly.isFed ? appendOnly.flush() : NOBODY;
    if (replication.hasReplicas) replication.send(heldFrom);
    if (replication.waits.count > 0) replication.waits.answer();
    turn.send(heldFrom);
    clients.endTurn();
  };
}
