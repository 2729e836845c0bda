/**
 * Invariants of a cluster's data. Each write is fsynced before its reply.
 *
 *     C6    No acknowledged write is lost by a plain CLUSTER FAILOVER, a slot migration or a
 *           restart with its files. Only a replica that replaces a failed master may lack some.
 *     WAIT  Even that replica has every write that WAIT has confirmed on all replicas.
 *     C7    A master has keys only in slots that it owns, imports or is emptying, and counts
 *           them correctly.
 *     W1    No write is applied twice.
 */
import { MISSED_IMPORT } from '../../../../src/cluster/state/last-import.js';
import { type Host, Violation } from '../../world.js';
import type { ClusterServer } from './cluster-server.js';
import type { Receipt, Writer } from './writer.js';

/** An election that a replica started because its master failed. */
interface Failover {
  readonly atUs: number;
  readonly master: Host;
  /** The replica's values for the keys that its master owned or was importing. */
  readonly texts: ReadonlyMap<Writer, string>;
}

export class DataChecks {
  readonly counts = { handovers: 0, failovers: 0, moves: 0, failedMoves: 0 };
  /** How often a replica has logged that it has missed an import, and so holds no election. */
  heldElections = 0;
  private readonly failovers: Failover[] = [];

  constructor(
    private readonly servers: readonly ClusterServer[],
    private readonly writers: readonly Writer[],
  ) {
    for (const server of servers) this.follow(server);
  }

  private follow(server: ClusterServer): void {
    const { counts } = this;
    let isCalm = false;
    server.onLog = (line) => {
      if (/^Migration of slots.*: success/.test(line)) counts.moves++;
      if (/^Migration of slots.*: failed/.test(line)) counts.failedMoves++;
      if (line.startsWith('Failover election won')) counts[isCalm ? 'handovers' : 'failovers']++;
      if (line.includes(MISSED_IMPORT[0])) this.heldElections++;
      if (!line.startsWith('Starting a failover election')) return;
      isCalm = server.cluster.state['manual'].canStart;
      // The replica may win and then lose power before it logs the result.
      if (!isCalm) this.noteFailover(server);
    };
  }

  private noteFailover(replica: ClusterServer): void {
    const { shardMaster: head } = replica.view;
    const master = this.servers.find(({ view }) => view.myself.id === head.id)!;
    const affected = this.writers.filter(({ key, slot }) => {
      return replica.view.slots.ownerOf(slot) === head || master.text(key) !== '';
    });
    const texts = new Map(affected.map((writer) => [writer, replica.text(writer.key)]));
    this.failovers.push({ atUs: replica.host.world.nowUs, master: master.host, texts });
  }

  /** After each turn of a server. */
  checkKeys(server: ClusterServer): void {
    const { cluster, host, view } = server;
    if (!server.isReady || !view.myself.isMaster) return;
    for (const { key, slot } of this.writers) {
      const count = view.facts.keysIn(slot);
      if (count !== Number(server.text(key) !== '')) {
        throw new Violation(`C7: ${host.name} counts ${count} keys in slot ${slot}`);
      }
      if (count === 0 || server.owns(slot) || view.slots.importing.has(slot)) continue;
      if (!cluster.moves.strays.has(slot))
        throw new Violation(`C7: ${host.name} has a key of slot ${slot}`);
    }
  }

  /** Whether a failover explains the loss of a write. */
  mayBeLost({ host, item, sentUs }: Receipt, writer: Writer): boolean {
    return this.failovers.some(({ atUs, master, texts }) => {
      const isLacking = texts.get(writer)?.includes(item) === false;
      return isLacking && (sentUs < atUs || host === master);
    });
  }
}
