/**
 * Hello messages. Each Sentinel periodically publishes its own address and its view of the master,
 * on `__sentinel__:hello` of every monitored server and directly to the Sentinels that it knows.
 * This is how Sentinels discover each other, and how the master address with the greatest config
 * epoch spreads. Redis: `sentinelSendHello`, `sentinelProcessHelloMessage`.
 *
 *     ip,port,id,current epoch,master name,master ip,master port,config epoch
 */
import { ownString } from '../../text/own-string.js';
import { type Address, parseAddress } from './addresses.js';
import type { Group, Instance, Peer } from './group.js';
import { HELLO_CHANNEL, type Links } from './links.js';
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

export class Hellos {
  constructor(
    private readonly view: SentinelView,
    private readonly links: Links,
    private readonly members: Members,
  ) {
    links.onHello = (text) => this.hear(text);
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
    if (!this.links.canSend(instance)) return;
    const { addresses, currentEpoch, myId, nowMs, outside, settings } = this.view;
    const { configEpoch, currentMaster, name } = instance.group;
    const ip = settings['announce-ip'] || instance.instanceLink.commands!.connection.localIp;
    const own = `${ip},${settings['announce-port'] || outside.port},${myId},${currentEpoch}`;
    const { address } = currentMaster;
    instance.helloSentMs = nowMs;
    this.links.send(instance, [
      'PUBLISH',
      HELLO_CHANNEL,
      `${own},${name},${addresses.shown(address)},${address.port},${configEpoch}`,
    ]);
  }

  hear(text: string): void {
    const { view } = this;
    const hello = text.includes(view.myId) ? undefined : parseHello(text);
    if (hello === undefined || !view.groups.has(hello.name)) return;
    view.withAddress(hello.address, () => {
      const group = view.groups.get(hello.name);
      if (group === undefined) return;
      const peer = this.peerOf(group, hello);
      peer.helloMs = view.nowMs;
      view.raiseEpoch(Math.max(hello.currentEpoch, hello.configEpoch));
      // The config epoch and the address are adopted together or not at all.
      if (hello.configEpoch > group.configEpoch)
        view.withAddress(hello.master, () => this.takeConfig(peer, hello));
    });
  }

  /**
   * Finds or adds the sender. Entries with its old address or old ID are removed, so that it counts
   * only once.
   */
  private peerOf(group: Group, { address, id }: Hello): Peer {
    const { members, view } = this;
    const isThere = (peer: Peer) => view.addresses.areSame(peer.address, address);
    const known = group.peers.find(({ runId }) => runId === id);
    if (known !== undefined && isThere(known)) return known;
    const outdated = members.allPeers().filter((peer) => (peer.runId === id) !== isThere(peer));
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
    if (known === undefined) view.event('notice', '+sentinel', peer);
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
      view.save();
      return;
    }
    view.event('warning', '+config-update-from', peer);
    members.reconfigureClients(group, 'observer', master);
    members.switchMaster(group, master);
  }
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
