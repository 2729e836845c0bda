/**
 * Hellos: each Sentinel says who it is and whom it takes for the master, on a channel of all servers and straight to
 * the Sentinels that it knows. So they find each other, and the address with the greatest epoch wins everywhere.
 *
 *     ip,port,id,current epoch,name,master's ip,master's port,config epoch
 */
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

  /** Each tick. */
  check(instance: Instance): void {
    const { nowMs, periods } = this.view;
    if (nowMs - instance.greetedMs > periods['publish-period']) this.greet(instance);
  }

  greetAll(group: Group): void {
    for (const instance of [...group.peers, ...group.servers]) this.greet(instance);
  }

  private greet(instance: Instance): void {
    if (!this.links.hasRoom(instance)) return;
    const { addresses, currentEpoch, myId, nowMs, outside, settings } = this.view;
    const { configEpoch, currentMaster, name } = instance.group;
    const ip = settings['announce-ip'] || instance.contact.commands!.connection.localIp;
    const own = `${ip},${settings['announce-port'] || outside.port},${myId},${currentEpoch}`;
    const { address } = currentMaster;
    instance.greetedMs = nowMs;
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
      // Epoch and address are taken together or not at all.
      if (hello.configEpoch > group.configEpoch)
        view.withAddress(hello.master, () => this.takeConfig(peer, hello));
    });
  }

  /** A Sentinel must count once: neither its old address nor its old id may stay behind. */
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
    // It takes their place in every group at once: with one voter less, a minority could elect.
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
    // A failover of this Sentinel's own began from an older view, and ends in any case.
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
  const fields = text.split(',', FIELDS + 1);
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
