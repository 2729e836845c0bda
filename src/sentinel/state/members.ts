/**
 * Adds and removes monitored masters, replicas and peer Sentinels, and switches a group to a new
 * master.
 */
import type { Address } from './addresses.js';
import { DataServer, Group, type Instance, InstanceLink, NO_LEADER, Peer } from './group.js';
import type { Links } from './links.js';
import { DEFAULT_OPTIONS } from './settings.js';
import type { SentinelView } from './view.js';

export class Members {
  constructor(
    private readonly view: SentinelView,
    private readonly links: Links,
  ) {}

  addGroup(name: string, address: Address, quorum: number): Group {
    const { currentEpoch, groups, nowMs, periods } = this.view;
    const options = {
      ...DEFAULT_OPTIONS,
      quorum,
      'down-after-milliseconds': periods['default-down-after'],
      'failover-timeout': periods['default-failover-timeout'],
    };
    const group = new Group(name, address, options, nowMs);
    // This Sentinel may have monitored the master before, and voted in any epoch up to the current
    // one.
    group.vote = { leader: NO_LEADER, epoch: currentEpoch };
    groups.set(name, group);
    return group;
  }

  removeGroup(group: Group): void {
    this.view.groups.delete(group.name);
    group.failover = undefined;
    for (const instance of [...group.servers, ...group.peers]) this.drop(instance);
  }

  /**
   * SENTINEL RESET: forgets replicas, peers and failover state, but keeps the epochs and the vote.
   */
  reset(group: Group): void {
    for (const instance of [...group.servers, ...group.peers]) this.drop(instance);
    this.beginWith(new DataServer('master', group, group.master.address, this.view.nowMs));
  }

  serverAt(group: Group, address: Address): DataServer | undefined {
    return group.servers.find((server) => this.view.addresses.areSame(server.address, address));
  }

  addReplica(group: Group, address: Address, instanceLink?: InstanceLink): DataServer {
    const replica = new DataServer('slave', group, address, this.view.nowMs, instanceLink);
    group.replicas.push(replica);
    return replica;
  }

  addPeer(group: Group, address: Address, id: string): Peer {
    const { addresses, nowMs } = this.view;
    const twin = this.allPeers().find(
      (other) => other.runId === id && addresses.areSame(other.address, address),
    );
    const peer = new Peer(group, address, twin?.instanceLink ?? new InstanceLink(nowMs));
    peer.runId = id;
    group.peers.push(peer);
    return peer;
  }

  allPeers(): Peer[] {
    return [...this.view.groups.values()].flatMap(({ peers }) => peers);
  }

  drop(instance: Instance): void {
    const { instanceLink, group } = instance;
    instance.isDropped = true;
    group.replicas = group.replicas.filter((other) => other !== instance);
    group.peers = group.peers.filter((other) => other !== instance);
    if (--instanceLink.users === 0) this.links.disconnect(instanceLink);
  }

  /**
   * Makes `address` the master and all other servers its replicas (`+switch-master`). Their links
   * are reused.
   */
  switchMaster(group: Group, address: Address): void {
    const { view } = this;
    const { master, name, servers } = group;
    const successor = this.serverAt(group, address);
    const words = [name, ...view.words(master.address), ...view.words(address)];
    view.announce('warning', '+switch-master', words.join(' '), group);
    this.beginWith(
      new DataServer(
        'master',
        group,
        successor?.address ?? address,
        view.nowMs,
        successor?.instanceLink,
      ),
    );
    for (const server of servers) {
      if (server !== successor)
        view.event('notice', '+slave', this.addReplica(group, server.address, server.instanceLink));
      this.drop(server);
    }
    view.save();
  }

  /** Queues the `client-reconfig-script`. Must be called before `switchMaster`. */
  reconfigureClients(group: Group, role: 'leader' | 'observer', to: Address): void {
    const { view } = this;
    const script = group.options['client-reconfig-script'];
    if (script === '') return;
    view.outside.runScript([
      script,
      group.name,
      role,
      'start',
      ...view.words(group.master.address),
      ...view.words(to),
    ]);
  }

  private beginWith(master: DataServer): void {
    const { group } = master;
    group.master = master;
    group.failover = undefined;
    group.odownSinceMs = 0;
    group.attemptMs = 0;
    for (const peer of group.peers) peer.saysDown = false;
  }
}
