/**
 * Hello messages. Each Sentinel periodically publishes its own address and its view of the master,
 * on `__sentinel__:hello` of every monitored server and directly to the Sentinels that it knows.
 * This is how Sentinels discover each other, and how the master address with the greatest config
 * epoch spreads. Redis: `sentinelSendHello`, `sentinelProcessHelloMessage`.
 *
 *     ip,port,id,current epoch,master name,master ip,master port,config epoch
 *
 * Only a direct hello has passed this Sentinel's authentication. One that a server relays may come
 * from any client of that server: it introduces a Sentinel, and the rest needs confirmation.
 */
import { HELLO_CHANNEL } from '../../server/api/replication/replication.js';
import { ownString } from '../../text/own-string.js';
import { type Address, parseAddress } from './addresses.js';
import { DataServer, type Group, type Instance, type Peer } from './group.js';
import type { Links } from './links.js';
import type { Members } from './members.js';
import { isSentinelId, parseCount } from './settings.js';
import type { SentinelView } from './view.js';

interface Hello {
  readonly address: Address;
  readonly id: string;
  readonly currentEpoch: number;
  readonly name: string;
  readonly master: Address;
  readonly configEpoch: number;
}

const FIELDS = 8;
/** How far a relayed hello may advance the epoch, so that a forged one cannot exhaust the epochs. */
const RELAYED_EPOCH_STEP_MAX = 1_000_000;

export class Hellos {
  constructor(
    private readonly view: SentinelView,
    private readonly links: Links,
    private readonly members: Members,
  ) {
    links.onHello = (text) => this.hearRelayed(text);
  }

  /** Called on each tick. */
  check(instance: Instance): void {
    const { nowMs, periods } = this.view;
    if (nowMs - instance.helloSentMs > periods['publish-period']) this.sendHello(instance);
  }

  sendHellos(group: Group): void {
    for (const instance of [...group.peers, ...group.servers]) this.sendHello(instance);
  }

  private sendHello(instance: Instance): void {
    if (!this.links.canSend(instance) || mayBePaused(instance)) return;
    const { addresses, currentEpoch, myId, nowMs } = this.view;
    const { configEpoch, currentMaster, name } = instance.group;
    const { host, port } = this.ownAddress(instance);
    const own = `${host},${port},${myId},${currentEpoch}`;
    const { address } = currentMaster;
    instance.helloSentMs = nowMs;
    this.links.send(instance, [
      'PUBLISH',
      HELLO_CHANNEL,
      `${own},${name},${addresses.shown(address)},${address.port},${configEpoch}`,
    ]);
  }

  /** The address that this Sentinel announces to a reachable instance. */
  private ownAddress({ instanceLink }: Instance): Address {
    const { outside, settings } = this.view;
    return {
      host: settings['announce-ip'] || instanceLink.commands!.connection.localIp,
      port: settings['announce-port'] || outside.port,
    };
  }

  /** Handles a hello that was published directly to this Sentinel. */
  hear(text: string): void {
    const { view } = this;
    this.withHello(text, (group, hello) => {
      const peer = this.peerOf(group, hello);
      peer.helloMs = view.nowMs;
      view.raiseEpoch(Math.max(hello.currentEpoch, hello.configEpoch));
      // The config epoch and the address are adopted together or not at all.
      if (hello.configEpoch > group.configEpoch)
        view.withAddress(hello.master, () => this.takeConfig(peer, hello));
    });
  }

  /** Handles a hello from the channel of a monitored server. */
  hearRelayed(text: string): void {
    const { view } = this;
    this.withHello(text, (group, hello) => {
      const known = this.knownSender(group, hello);
      if (known === undefined && this.outdatedBy(hello).some(({ isWorking }) => isWorking)) return;
      const peer = known ?? this.peerOf(group, hello);
      peer.helloMs = view.nowMs;
      if (hello.configEpoch > group.configEpoch)
        view.withAddress(hello.master, () => this.confirmConfig(peer, hello));
    });
  }

  /** Calls `then` for a valid hello of another Sentinel about a monitored master. */
  private withHello(text: string, then: (group: Group, hello: Hello) => void): void {
    const { view } = this;
    const hello = text.includes(view.myId) ? undefined : parseHello(text);
    if (hello === undefined || !view.groups.has(hello.name)) return;
    // As its own peer under another ID, this Sentinel would count its vote twice.
    const knowsMeAsSender = (server: Instance) =>
      server.isReachable && view.addresses.areSame(this.ownAddress(server), hello.address);
    view.withAddress(hello.address, () => {
      const group = view.groups.get(hello.name);
      if (group !== undefined && !group.servers.some(knowsMeAsSender)) then(group, hello);
    });
  }

  /**
   * Adopts a relayed configuration once the servers' own replies agree with it. Without this, a
   * Sentinel that reaches the servers but not its peers would undo their failover.
   */
  private confirmConfig(peer: Peer, hello: Hello): void {
    const { members, view } = this;
    const { failover, master, replicas } = peer.group;
    const named = members.serverAt(peer.group, hello.master);
    if (named?.kind !== 'slave' || !named.isWorking || named.report.role !== 'master') return;
    if (failover !== undefined && failover.state !== 'wait_start') return;
    if (hello.configEpoch > view.currentEpoch + RELAYED_EPOCH_STEP_MAX) return;
    if (master.isSdown || master.report.role !== 'master') {
      view.raiseEpoch(hello.configEpoch);
      this.takeConfig(peer, hello);
    } else {
      // Either of the two masters may be the stale one, so repairs are postponed.
      for (const replica of replicas) replica.followsMs = view.nowMs;
    }
  }

  private knownSender({ peers }: Group, { address, id }: Hello): Peer | undefined {
    const { addresses } = this.view;
    return peers.find((peer) => peer.runId === id && addresses.areSame(peer.address, address));
  }

  /** The peers in all groups that have either the sender's ID or its address. */
  private outdatedBy({ address, id }: Hello): Peer[] {
    const { addresses } = this.view;
    return this.members
      .allPeers()
      .filter((peer) => (peer.runId === id) !== addresses.areSame(peer.address, address));
  }

  /**
   * Finds or adds the sender. Entries with its old address or old ID are removed, so that it counts
   * only once.
   */
  private peerOf(group: Group, hello: Hello): Peer {
    const { members, view } = this;
    const { address, id } = hello;
    const known = this.knownSender(group, hello);
    if (known !== undefined) return known;
    const isNew = !group.peers.some(({ runId }) => runId === id);
    const outdated = this.outdatedBy(hello);
    for (const peer of outdated) {
      if (peer.runId !== id) view.event('notice', '+sentinel-invalid-addr', peer);
      members.drop(peer);
    }
    // Replace the old entries in every group at once: with one voter fewer, a minority could elect
    // a leader.
    const others = new Set(outdated.map((peer) => peer.group));
    others.delete(group);
    for (const other of others) {
      if (!other.peers.some(({ runId }) => runId === id)) members.addPeer(other, address, id);
    }
    const peer = members.addPeer(group, address, id);
    if (isNew) view.event('notice', '+sentinel', peer);
    else
      view.event(
        'notice',
        '+sentinel-address-switch',
        group.master,
        `ip ${address.host} port ${address.port} for ${id}`,
      );
    if (others.size > 0)
      view.event(
        'notice',
        '+sentinel-address-update',
        peer,
        `${others.size} additional matching instances`,
      );
    view.save();
    return peer;
  }

  private takeConfig(peer: Peer, { configEpoch, master }: Hello): void {
    const { members, view } = this;
    const { group } = peer;
    if (peer.isDropped || configEpoch <= group.configEpoch) return;
    group.configEpoch = configEpoch;
    // A local failover was started from an older configuration, so it is ended even if the address
    // is unchanged.
    if (view.addresses.areSame(master, group.master.address) && group.failover === undefined) {
      if (group.vote.epoch <= configEpoch) group.endAttempt(view.nowMs);
      view.save();
      return;
    }
    view.event('warning', '+config-update-from', peer);
    members.reconfigureClients(group, 'observer', master);
    members.switchMaster(group, master);
  }
}

/** A PUBLISH to a server whose writes are paused would block all later commands on the link. */
function mayBePaused(instance: Instance): boolean {
  if (!(instance instanceof DataServer)) return false;
  const { failover, master } = instance.group;
  if (instance === master && failover !== undefined && failover.cause !== 'odown') return true;
  return (
    instance.report.isHandingOver || (instance.isSdown && instance.reportMs < instance.askedMs)
  );
}

function parseHello(text: string): Hello | undefined {
  const fields = text.split(',', FIELDS + 1).map(ownString);
  const [ip, port, id = '', current, name = '', masterIp, masterPort, config] = fields;
  const address = parseAddress(ip, port);
  const master = parseAddress(masterIp, masterPort);
  const currentEpoch = parseCount(current);
  const configEpoch = parseCount(config);
  if (fields.length !== FIELDS || !isSentinelId(id) || address === undefined) return undefined;
  if (master === undefined || currentEpoch === undefined || configEpoch === undefined)
    return undefined;
  return { address, id, currentEpoch, name, master, configEpoch };
}
