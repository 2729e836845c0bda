/**
 * Restores the replication ID and offset from the RDB file or AOF at startup, so that a restart
 * does not force a full sync.
 *
 *     replica   requests a partial resync from that position
 *     master    may have lost writes after that position, so it takes a new replication ID. The loaded ID
 *               becomes the secondary one, with which its replicas can do a partial resync.
 *
 * A master skips expired keys while loading. Its replicas still have them, so a DEL for each goes
 * into the backlog.
 * Source: `loadDataFromDisk` in Redis 7.2's server.c.
 */
import { Args } from '../resp/args.js';
import type { LoadedHistory, StreamPosition } from '../server/api/replication/replication.js';
import type { StreamApplier } from './replica/apply.js';
import type { Role } from './replica/role.js';
import type { ReplicationStream } from './stream/stream.js';

export interface RestartParts {
  readonly applier: StreamApplier;
  readonly role: Role;
  readonly stream: ReplicationStream;
}

export class Restart implements LoadedHistory {
  source: LoadedHistory['source'] = undefined;
  group: LoadedHistory['group'] = undefined;
  onDamage: LoadedHistory['onDamage'] = () => undefined;
  /** The position that the files record. */
  position: StreamPosition | undefined = undefined;

  constructor(private readonly parts: RestartParts) {}

  get keepsExpired(): boolean {
    return this.parts.role.isReplica;
  }

  isAt({ db, id, offset }: StreamPosition): void {
    if (this.position !== undefined) return;
    this.position = { db, id, offset };
    const { applier, role, stream } = this.parts;
    stream.history.adopt(id, offset);
    stream.reset();
    if (role.isReplica) {
      applier.keepPosition(db);
      role.restored();
      return;
    }
    stream.history.shift();
    stream.open();
  }

  lacks(db: number, key: Uint8Array): void {
    const { role, stream } = this.parts;
    if (this.position && !role.isReplica) stream.command(db, Args.from(['DEL', key]));
  }
}
