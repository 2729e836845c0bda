/** A cluster's initial layout: slot ownership and replica assignments. */
import { SLOT_COUNT } from '../../../src/keyspace/key-slot.js';
import { BUS_PORT, SERVER_PORT } from '../ports.js';
import type { Host } from '../world.js';

/** cluster-node-timeout: T in the rules. */
export const TIMEOUT_MS = 2000;
/** The recovery time allowed after faults end: 2.5 T and a second, two ranks, three split votes. */
export const HEALED_MS = 2.5 * TIMEOUT_MS + 1000 + 2 * 1000 + 3 * 4 * TIMEOUT_MS;
/** Full disks outlast all other faults by so long. */
export const STILL_FULL_MS = 3 * TIMEOUT_MS;

export class Layout {
  readonly ids: readonly string[];
  private readonly indexes: ReadonlyMap<string, number>;

  /**
   * @param masters the number of leading hosts that are masters; the rest replicate them
   *   round-robin
   */
  constructor(
    private readonly hosts: readonly Host[],
    readonly masters: number,
  ) {
    this.ids = hosts.map(({ name, world }) => world.draws(`id of ${name}`).id());
    this.indexes = new Map(this.ids.map((id, index) => [id, index]));
  }

  indexOf(id: string): number | undefined {
    return this.indexes.get(id);
  }

  firstSlotOf(master: number): number {
    return Math.floor((master * SLOT_COUNT) / this.masters);
  }

  /** A host's initial nodes.conf. */
  fileOf(owner: Host): string {
    const { hosts, ids, masters } = this;
    const lines = hosts.map(({ address, index, name }) => {
      const shard = index % masters;
      const place = `${address}:${SERVER_PORT}@${BUS_PORT},${name},tls-port=0,shard-id=${ids[shard]}`;
      const myself = index === owner.index ? 'myself,' : '';
      const role = index < masters ? 'master -' : `slave ${ids[shard]}`;
      const slots =
        index < masters ? ` ${this.firstSlotOf(shard)}-${this.firstSlotOf(shard + 1) - 1}` : '';
      return `${ids[index]} ${place} ${myself}${role} 0 0 ${shard + 1} connected${slots}\n`;
    });
    return `${lines.join('')}vars currentEpoch ${masters} lastVoteEpoch 0\n`;
  }

  /** Replaces node IDs in a text with host names. */
  named(text: string): string {
    return text.replace(
      /([0-9a-f]{40})( \(\))?/g,
      (_, id: string) => this.hosts[this.ids.indexOf(id)]?.name ?? id.slice(0, 6),
    );
  }
}
