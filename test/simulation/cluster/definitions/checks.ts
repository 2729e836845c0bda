/**
 * The invariants of search in a cluster, judged by the clients' requests and the nodes' keys and indexes.
 *
 *     D1  A master loses a key only to a running FT.DROPINDEX DD of the index that the client's node
 *         had under that name, or to the expiry of a TEMPORARY index that was created in the cluster
 *         after that master joined.
 *     D2  What a node did outside the cluster replaces or drops no index of the cluster, and
 *         reaches no master with slots.
 *     D3  A query that succeeds returns the keys of one index: each at most once, and all that were
 *         there while it ran.
 *     D4  In the end each index is as the last acknowledged change left it, or a concurrent or
 *         failed one.
 */
import type { Definition } from '../../../../src/modules/search/schema.js';
import { Violation } from '../../world.js';
import { ALIAS, covers, FOREIGN, KEYS, markOf, NAMES, STABLE } from './data.js';
import type { History, Request } from './history.js';
import type { SearchNode } from './search-node.js';

export class DefinitionChecks {
  readonly counts = { droppedKeys: 0, expiredKeys: 0, rows: 0 };

  constructor(
    private readonly nodes: readonly SearchNode[],
    private readonly history: History,
  ) {}

  /** After each turn of a server. */
  checkNode(node: SearchNode): void {
    if (!node.isReady) return;
    const { name, world } = node.host;
    const isStable = (index: Definition) => markOf(index) === STABLE;
    const hadStable = node.isServing && node.indexes.some(isStable);
    for (const key of node.observe()) {
      const indexes = node.indexesSince(world.nowUs).filter((index) => covers(index, key));
      if (indexes.some((index) => this.isBeingDropped(index, node))) this.counts.droppedKeys++;
      else if (indexes.some((index) => this.mayExpire(index, node))) this.counts.expiredKeys++;
      else throw new Violation(`D1: ${name} has deleted ${key}, which no client has asked for`);
    }
    if (!node.isServing) return;
    if (hadStable && !node.indexes.some(isStable))
      throw new Violation(
        `D2: ${name} has lost the index that nobody drops, and has ${node.summary}`,
      );
    if (node.indexes.some(({ fields }) => fields.some((field) => field.name === FOREIGN)))
      throw new Violation(`D2: ${name} has an index from outside the cluster: ${node.summary}`);
  }

  private isBeingDropped(index: Definition, node: SearchNode): boolean {
    return this.history.requests.some((request) => {
      const { deletesKeys, kind, name, sentUs } = request;
      if (kind !== 'drop' || name !== index.name) return false;
      // As in Redis, dropping a TEMPORARY index implies DD.
      if (!deletesKeys && index.temporaryMs === 0) return false;
      const isMeant = request.node
        .indexesSince(sentUs)
        .some((each) => markOf(each) === markOf(index));
      return isMeant && this.history.isRunning(request, node);
    });
  }

  private mayExpire(index: Definition, node: SearchNode): boolean {
    const { requests } = this.history;
    const idleSinceUs = node.host.world.nowUs - index.temporaryMs * 1000;
    const creation = requests.find(
      ({ endedUs, field }) => field === markOf(index) && endedUs > node.joinedUs,
    );
    if (!creation?.deletesKeys || creation.sentUs > idleSinceUs) return false;
    return !requests.some(
      (each) =>
        each.kind === 'query' &&
        each.name === index.name &&
        each.node === node &&
        each.outcome === 'ok' &&
        each.sentUs > idleSinceUs,
    );
  }

  checkAnswer(request: Request, keys: readonly string[]): void {
    const { command, name, node, sentUs } = request;
    const lasting = KEYS.filter((key) => this.hasLasted(key, request));
    const fits = (index: Definition) =>
      (name === ALIAS || name === index.name) &&
      keys.every((key) => covers(index, key)) &&
      lasting.every((key) => !covers(index, key) || keys.includes(key));
    if (new Set(keys).size < keys.length || !node.indexesSince(sentUs).some(fits))
      throw new Violation(
        `D3: ${node.host.name} answers ${command} with [${keys}] of [${lasting}]`,
      );
    this.counts.rows += keys.length;
  }

  /** Whether each node that may have answered for the key's shard has had it throughout the request. */
  private hasLasted(key: string, { node, sentUs }: Request): boolean {
    const owners = this.nodes.filter(({ ownedUntilUs }) => (ownedUntilUs.get(key) ?? 0) >= sentUs);
    const asked = owners.some(({ view }) => view.myself.isInShardOf(node.view.myself))
      ? [...owners, node]
      : owners;
    return asked.length > 0 && asked.every(({ keys }) => (keys.get(key) ?? sentUs) < sentUs);
  }

  /** Once all nodes agree. */
  checkOutcome({ host, indexes, summary }: SearchNode): void {
    for (const name of [STABLE, ...NAMES]) {
      const index = indexes.find((each) => each.name === name);
      const changes = this.history.lastChanges(name, [
        'create',
        name === STABLE ? 'alter' : 'drop',
      ]);
      const explains = ({ deletesKeys, field, kind }: Request) =>
        index === undefined
          ? kind === 'drop' || deletesKeys
          : index.fields.some((each) => each.name === field);
      if (changes.some(explains)) continue;
      const commands = changes.map(({ command }) => command).join(' or ');
      throw new Violation(`D4: ${host.name} ends with ${summary} after ${commands}`);
    }
  }
}
