/**
 * Fuzzes cluster bus packets and nodes.conf: a node's state must stay consistent and reloadable.
 */
import { expect, it } from 'vitest';
import { decodePacket, encodePacket, HEADER_LENGTH } from '../../src/cluster/bus/codec.js';
import { NodeFlag, type Packet } from '../../src/cluster/bus/packet.js';
import { PacketReader } from '../../src/cluster/bus/packet-reader.js';
import { NodesFileError, readNodes, writeNodes } from '../../src/cluster/nodes-file.js';
import { toSlots } from '../../src/cluster/state/slot-map.js';
import type { ClusterView } from '../../src/cluster/state/view.js';
import { Group } from '../simulation/cluster/states/group.js';
import type { Draws } from '../simulation/random.js';
import { World } from '../simulation/world.js';
import { newView } from './view.js';

const RUNS = Number(process.env['CLUSTER_FUZZ_RUNS'] ?? 8);
const SEEDS = Array.from({ length: RUNS }, (_, i) => i + 1);
const TEXTS = ['', 'a b', 'a,b=c', 'a\nvars', '"', '::1', '10.0.0.2', 'n1', 'x'.repeat(300)];
const EPOCHS = [0, 1, 2, 3, 5, 50, 2 ** 48, Number.MAX_SAFE_INTEGER];
const WORDS = [
  '',
  '-',
  '\n',
  'myself',
  'slave',
  'master',
  'handshake',
  'noaddr',
  'fail',
  '9-3',
  '0-16383',
  ':0@0',
  ':65535',
];

function expectSound(view: ClusterView): void {
  const { all, myself, nodes, slots } = view;
  expect(nodes.get(myself.id) === myself && myself.isWorking).toBe(true);
  expect(all.reduce((sum, node) => sum + node.slotCount, 0)).toBe(slots.assigned);
  for (const node of all) {
    const { isMaster, master } = node;
    const ranges = slots.rangesOf(node);
    expect(toSlots(ranges).length).toBe(node.slotCount);
    expect(slots.holdings(ranges).every(({ owner }) => owner === node)).toBe(true);
    expect(isMaster ? master === undefined : node.slotCount === 0).toBe(true);
    expect(master === undefined || (master !== node && all.includes(master))).toBe(true);
    expect(node.configEpoch).toBeLessThanOrEqual(view.currentEpoch);
  }
  const again = newView();
  readNodes(writeNodes(view), again);
  expect(again.nodes.size).toBe(all.filter((node) => !node.is(NodeFlag.Handshake)).length);
}

/** A well-formed packet with false contents. */
function lie(packet: Packet, view: ClusterView, draws: Draws): Packet {
  const id = () => (draws.chance(0.9) ? draws.pick(view.all).id : draws.id());
  const slots = draws.pick(view.all).slots;
  const configEpoch = draws.pick(EPOCHS);
  const text = draws.pick(TEXTS);
  const flags = draws.below(65536);
  const changes = [
    { sender: id() },
    { master: id() },
    { master: '' },
    { configEpoch },
    { currentEpoch: configEpoch },
    { slots },
    { ip: text },
    { flags },
    { messageFlags: 7 },
  ];
  const header = { ...packet.header, ...draws.pick(changes), ...draws.pick(changes) };
  const gossip = [
    {
      ...header,
      id: id(),
      ip: draws.pick(TEXTS),
      flags,
      pingSent: 0,
      pongReceived: draws.uint32(),
    },
  ];
  const extensions = {
    hostname: text,
    nodeName: text,
    shardId: id(),
    forgotten: draws.chance(0.1) ? [{ id: id(), seconds: configEpoch }] : [],
    openSlots: [{ partner: id(), isMigrating: draws.chance(0.5), slots: [draws.below(20_000)] }],
  };
  return draws.pick<Packet>([
    { ...packet, header },
    { type: draws.pick(['ping', 'pong', 'meet'] as const), header, gossip, extensions },
    { type: draws.pick(['auth-req', 'auth-ack', 'mfstart'] as const), header },
    { type: 'fail', header, node: id() },
    { type: 'update', header, node: id(), configEpoch, slots },
  ]);
}

/** Corrupts some of a packet's bytes and decodes it from two chunks. */
function damage(packet: Packet, draws: Draws): Packet | undefined {
  const bytes = encodePacket(packet);
  while (draws.chance(0.4)) {
    const at = draws.pick([draws.below(100), draws.between(HEADER_LENGTH - 130, bytes.length - 1)]);
    bytes[at] = draws.below(256);
  }
  const reader = new PacketReader();
  const cut = draws.below(bytes.length);
  let read: Packet | undefined;
  for (const piece of [bytes.subarray(0, cut), bytes.subarray(cut)]) {
    if (!reader.take(piece, (whole) => (read = decodePacket(whole)))) break;
  }
  return read;
}

it.each(SEEDS)(
  'Nodes stay consistent when peers send corrupt or false packets (seed %i)',
  (seed) => {
    const group = new Group(new World(seed), 5, 3);
    const draws = group.world.draws('lies');
    for (const machine of group.machines) {
      machine.translate = (packet) => {
        const wrong = draws.chance(0.2)
          ? damage(lie(packet, machine.view, draws), draws)
          : undefined;
        return wrong ?? machine.detached(packet);
      };
    }
    group.start();
    for (let round = 0; round < 3; round++) {
      group.run(2000);
      expect(group.world.failure).toBeUndefined();
      for (const { view } of group.machines) expectSound(view);
    }
  },
);

it.each(SEEDS)(
  'A mutated nodes.conf is either rejected or loads as a consistent node (seed %i)',
  (seed) => {
    const group = new Group(new World(seed), 5, 3);
    const draws = group.world.draws('edits');
    for (let round = 0; round < 60; round++) {
      const { disk, host } = draws.pick(group.machines);
      const parts = group.layout.fileOf(host).split(/([ ,\n])/);
      do {
        const words = draws.pick([WORDS, parts, group.layout.ids, EPOCHS.map(String)]);
        parts[2 * draws.below(parts.length / 2)] = draws.pick(words);
      } while (draws.chance(0.3));
      const view = newView();
      try {
        readNodes(parts.join(''), view);
      } catch (error) {
        expect(error).toBeInstanceOf(NodesFileError);
        continue;
      }
      expectSound(view);
      disk.text = parts.join('');
    }
    group.start();
    group.run(3000);
    expect(group.world.failure).toBeUndefined();
  },
);
