/** The slot table against an array of owners, with scattered and overlapping ranges. */
import { expect, test } from 'vitest';
import { NodeFlag } from '../../../src/cluster/bus/packet.js';
import { ClusterNode } from '../../../src/cluster/state/cluster-node.js';
import { toSlots } from '../../../src/cluster/state/slot-map.js';
import { SlotTable } from '../../../src/cluster/state/slot-table.js';
import { seeded } from '../../support/seeded.js';

const ALL = { from: 0, to: 79 };
const SLOTS = toSlots([ALL]);

test.each([0, 100])('agrees with a model, with the index built at step %i', (indexStep) => {
  const below = seeded(1 + indexStep);
  const nodes = [...'abc'].map((id) => new ClusterNode(id, NodeFlag.Master, 0));
  const table = new SlotTable();
  const owners = SLOTS.map((): string | undefined => undefined);
  const claimed = SLOTS.map(() => false);
  for (let step = 0; step < 200; step++) {
    const node = nodes[below(4)];
    const ranges = Array.from({ length: below(5) }, () => {
      const from = below(60);
      return { from, to: from + below(2) * below(20) };
    });
    table.set(ranges, node);
    for (const slot of toSlots(ranges)) [owners[slot], claimed[slot]] = [node?.id, !!node];
    const dropped = below(60);
    if (claimed[dropped]) table.unclaimed.add(dropped);
    claimed[dropped] = false;

    const held = table.holdings([ALL]).flatMap((holding) => toSlots([holding]).map(() => holding));
    expect(held.map(({ owner }) => owner?.id)).toEqual(owners);
    expect(held.map(({ isClaimed }) => isClaimed)).toEqual(claimed);
    expect(table.assigned).toBe(owners.filter(Boolean).length);
    for (const one of nodes)
      expect(toSlots(table.rangesOf(one))).toEqual(SLOTS.filter((slot) => owners[slot] === one.id));
    if (step >= indexStep) expect(SLOTS.map((slot) => table.owners[slot]?.id)).toEqual(owners);
  }
});
