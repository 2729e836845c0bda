/**
 * Replication invariants, checked after every turn of each server:
 *
 *     R1  The same replication ID and offset mean the same byte in every backlog. So a replica
 *         resumes only where its history matches the master's, at the very next byte (R4).
 *     R2  The same position means the same data. So a replica never stops inside a transaction
 *         (R3), only the master deletes keys (R8), and a file matches its recorded position (R10).
 *     R5  No replica acknowledges what it has not applied.
 *     R6  Offsets count bytes.
 *     R7  While a master's writes are paused, only PINGs enter its replication stream.
 *
 * Comparing data is slow, so a hash of the offset selects the same few positions on all servers.
 */
import { valueDigest } from '../../../src/commands/server/debug/digest-commands.js';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import { mix } from '../random.js';
import type { WholeServer } from '../whole-server.js';
import { Violation } from '../world.js';
import { Histories, streamText } from './histories.js';

/** Data is compared at one in this many offsets. */
const PLACES = 32;
const PING = encodeRequest('ping').toString();

/** A server's position at its last check. */
interface Seen {
  readonly id: string;
  readonly offset: number;
}

/** A server's data at a position. */
interface StoredData {
  readonly name: string;
  readonly digest: string;
  /** Per-key digests, only when tracing. */
  readonly keys: ReadonlyMap<string, string>;
}

export class ReplicationChecks {
  /** The number of successful data comparisons. */
  compared = 0;
  private readonly histories = new Histories();
  /** By `id:offset`. */
  private readonly data = new Map<string, StoredData>();
  private readonly seen = new Map<WholeServer, Seen>();
  /** The position of each paused master at the end of its last turn. */
  private readonly paused = new Map<WholeServer, Seen>();
  /** The highest offset that a server has come to in a history, by `address id`. */
  private readonly reached = new Map<string, number>();

  constructor(private readonly servers: readonly WholeServer[]) {}

  /** Forgets a server's last position when it restarts. */
  forget(server: WholeServer): void {
    this.seen.delete(server);
    this.paused.delete(server);
  }

  check(server: WholeServer): void {
    const { host } = server;
    const { replication, persistence } = server.server;
    const { backlog, history, stream } = replication;
    const { id, offset } = history;
    const seen = this.seen.get(server);
    if (seen?.id === id && seen.offset === offset) return;
    this.seen.set(server, { id, offset });
    const reached = `${host.address} ${id}`;
    this.reached.set(reached, Math.max(offset, this.reached.get(reached) ?? 0));
    if (stream.isOpen) {
      if (backlog.endOffset !== offset + 1) {
        throw new Violation(
          `R6: ${host.name} is at ${offset}, its backlog at ${backlog.endOffset}`,
        );
      }
      const next = seen?.id === id ? seen.offset + 1 : 0;
      this.histories.check(host.name, id, backlog, Math.max(next, backlog.firstOffset));
    }
    if (replication.position !== undefined && !persistence.loading.isActive)
      this.compareData(server);
  }

  /** Checks that this master's replicas have acknowledged no more than they have. */
  checkAcks(master: WholeServer): void {
    const { history, replicas } = master.server.replication;
    for (const { ackedOffset, ip } of replicas.facts()) {
      const replica = this.servers.find(({ host }) => host.address === ip)!;
      const own = replica.server.replication.history;
      const now = own.id === history.id ? own.offset : 0;
      const reached = Math.max(now, this.reached.get(`${ip} ${history.id}`) ?? 0);
      // The replica may not know the master's new ID for its own history yet.
      if (ackedOffset <= Math.max(reached, own.offset)) continue;
      throw new Violation(
        `R5: ${replica.host.name} has acknowledged ${ackedOffset} to ${master.host.name}, and has ${reached}`,
      );
    }
  }

  checkPause(master: WholeServer): void {
    const { pauses, replication } = master.server;
    const { backlog, history, stream } = replication;
    if (!pauses.has('client') || !stream.isOwn) {
      this.paused.delete(master);
      return;
    }
    const before = this.paused.get(master);
    this.paused.set(master, { id: history.id, offset: history.offset });
    if (before?.id !== history.id) return;
    const from = Math.max(before.offset + 1, backlog.firstOffset);
    const added = streamText(backlog, from).replaceAll(PING, '');
    if (added === '') return;
    throw new Violation(`R7: ${master.host.name} is paused, and has sent ${JSON.stringify(added)}`);
  }

  private compareData(server: WholeServer): void {
    const { history } = server.server.replication;
    const { end2, id, id2, offset } = history;
    if (mix(offset, server.host.world.seed) % PLACES !== 0) return;
    const data = storedData(server);
    const places =
      end2 === offset + 1 ? [`${id}:${offset}`, `${id2}:${offset}`] : [`${id}:${offset}`];
    for (const place of places) {
      const other = this.data.get(place);
      if (other === undefined) this.data.set(place, data);
      else if (other.digest === data.digest) this.compared++;
      else {
        const at = `${place.slice(0, 6)}:${offset}`;
        throw new Violation(
          `R2: ${data.name} has other data at ${at} than ${other.name} had: ${difference(data, other)}`,
        );
      }
    }
  }
}

function storedData({ digest, host, server }: WholeServer): StoredData {
  const keys = new Map<string, string>();
  if (host.world.trace !== undefined) {
    for (const db of server.keyspace.databases) {
      for (let e = 1; e < db.dict.entryTop; e++) {
        if (!db.dict.isUsed(e)) continue;
        const name = `${db.index}:${db.keyName(e).toString('latin1')}`;
        keys.set(name, valueDigest(db, e).slice(0, 8));
      }
    }
  }
  return { name: host.name, digest, keys };
}

function difference(one: StoredData, other: StoredData): string {
  const names = [...new Set([...one.keys.keys(), ...other.keys.keys()])];
  return names
    .filter((name) => one.keys.get(name) !== other.keys.get(name))
    .map((name) => `${JSON.stringify(name)} ${one.keys.get(name)} | ${other.keys.get(name)}`)
    .join(', ');
}
