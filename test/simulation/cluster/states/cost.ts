/**
 * Measures the cluster bus's cost per node in a large idle cluster: real state machine and codec,
 * simulated clock, no sockets.
 */
import { decodePacket, encodePacket } from '../../../../src/cluster/bus/codec.js';
import { World } from '../../world.js';
import { Group } from './group.js';
import { disorder } from './liveness.js';

/** In node timeouts. */
const LENGTH = 1;
const WARM_UP_MS = 3000;

/** For each node. The simulation's own work is counted, too. */
export function busCost(nodes: number, nodeTimeoutMs: number) {
  const group = new Group(new World(1), nodes, nodes / 2, { nodeTimeoutMs });
  let packets = 0;
  let bytes = 0;
  for (const machine of group.machines) {
    machine.save = () => true;
    machine.translate = (packet) => {
      packets++;
      const encoded = encodePacket(packet);
      bytes += encoded.length;
      return decodePacket(encoded)!;
    };
  }
  group.start();
  group.run(WARM_UP_MS);
  packets = bytes = 0;
  const began = process.cpuUsage();
  group.run(LENGTH * nodeTimeoutMs);
  const { system, user } = process.cpuUsage(began);
  const amiss = group.world.failure?.message ?? disorder(group);
  if (amiss !== undefined) throw new Error(amiss);
  const nodeSeconds = (nodes * LENGTH * nodeTimeoutMs) / 1000;
  return {
    nodes,
    sentPerSecond: Math.round(packets / nodeSeconds),
    sentKbPerSecond: Math.round(bytes / 1000 / nodeSeconds),
    corePercent: Number(((100 * (system + user)) / 1e6 / nodeSeconds).toFixed(2)),
  };
}
