/**
 * Measures the cluster bus's cost per node in a large idle cluster: real state machine and codec,
 * simulated clock, no sockets.
 */
import { decodePacket, encodePacket } from '../../../../src/cluster/bus/codec.js';
import { World } from '../../world.js';
import { Group } from './group.js';
import { disorder } from './liveness.js';

const NODES = 100;
/** In node timeouts. */
const LENGTH = 4;
const WARM_UP_MS = 3000;

/** For each node. The simulation's own work is counted, too. */
export function busCost(nodeTimeoutMs: number) {
  const group = new Group(new World(1), NODES, NODES / 2, { nodeTimeoutMs });
  let packets = 0;
  for (const machine of group.machines) {
    machine.translate = (packet) => {
      packets++;
      return decodePacket(encodePacket(packet))!;
    };
  }
  group.start();
  group.run(WARM_UP_MS);
  packets = 0;
  const began = process.cpuUsage();
  group.run(LENGTH * nodeTimeoutMs);
  const { system, user } = process.cpuUsage(began);
  const amiss = group.world.failure?.message ?? disorder(group);
  if (amiss !== undefined) throw new Error(amiss);
  const nodeSeconds = (NODES * LENGTH * nodeTimeoutMs) / 1000;
  return {
    nodeTimeoutMs,
    sentPerSecond: Math.round(packets / nodeSeconds),
    corePercent: Number(((100 * (system + user)) / 1e6 / nodeSeconds).toFixed(2)),
  };
}
