/** The handles to a cluster, group or Sentinel deployment in another thread or process. */

import type { RawReply } from '../../library/helpers/call-values.js';
import { inspectAs, shownAddresses } from '../../library/summaries.js';
import { bracketed } from '../../text/host-port.js';
import type { Descriptor } from './descriptor.js';
import { dataControls, done, keywords, nodeControls, type Send, senderTo } from './handle.js';
import type {
  SpawnedNode,
  TestCluster,
  TestDeployment,
  TestGroup,
  TestSentinels,
} from './types.js';

/** @param owner identifies the deployment's jumps of `Date` */
export function clusterHandle(descriptor: Descriptor, owner: unknown): TestCluster {
  const { deployment, nodeAt, send } = partsOf(descriptor, owner);
  const cluster: TestCluster = {
    ...deployment,
    masterOf: async (key) => nodeAt(await send('MASTER', [key])),
    failover: async (master) => nodeAt(await send('FAILOVER', ['NODE', portOf(master)])),
    async openSlot(key, target) {
      const id = String(
        await send('OPENSLOT', [...keywords({ node: target && portOf(target) }), key]),
      );
      return {
        move: (...keys) => done(send('MOVEKEYS', [id, ...keys])),
        finish: () => done(send('FINISHSLOT', [id])),
      };
    },
  };
  return inspectAs(cluster, 'TestCluster', () => ({ nodes: cluster.nodes.map(summaryOf) }));
}

export function sentinelsHandle(descriptor: Descriptor, owner: unknown): TestSentinels {
  const { deployment, nodeAt, send } = partsOf(descriptor, owner);
  const sentinels: TestSentinels = {
    ...deployment,
    name: descriptor.masterName!,
    master: async () => nodeAt(await send('MASTER')),
    failover: async () => nodeAt(await send('FAILOVER')),
  };
  const { name, nodes } = sentinels;
  return inspectAs(sentinels, 'TestSentinels', () => ({ name, nodes: nodes.map(summaryOf) }));
}

export function groupHandle(descriptor: Descriptor, owner: unknown): TestGroup {
  const { port, url } = descriptor;
  const group = { ...sentinelsHandle(descriptor, owner), port, url };
  const { name, nodes } = group;
  return inspectAs(group, 'TestGroup', () => ({ name, port, nodes: nodes.map(summaryOf) }));
}

/** A node's role and state are not known without a request. */
function summaryOf({ host, name, port }: SpawnedNode): string {
  return `${name} at ${bracketed(host)}:${port}`;
}

interface DeploymentParts {
  readonly deployment: TestDeployment;
  readonly send: Send;
  nodeAt(port: RawReply): SpawnedNode;
}

function partsOf(descriptor: Descriptor, owner: unknown): DeploymentParts {
  const send = senderTo(() => descriptor);
  const nodes = descriptor.nodes!.map(
    (node, i): SpawnedNode => ({
      ...node,
      ...nodeControls(send, ['NODE', node.port]),
      async status() {
        const [, role, state] = ((await send('NODES')) as RawReply[][])[i]!.map(String);
        return { role, state } as Awaited<ReturnType<SpawnedNode['status']>>;
      },
    }),
  );
  for (const node of nodes)
    inspectAs(node, 'SpawnedNode', () => ({ name: node.name, ...shownAddresses(node) }));
  const ports = (some: readonly SpawnedNode[]) => some.map(portOf);
  const deployment: TestDeployment = {
    ...dataControls(send, () => descriptor, owner),
    nodes,
    addresses: descriptor.addresses!,
    cut: async (some, others = nodes) =>
      done(send('CUT', [...ports(some), 'FROM', ...ports(others)])),
    heal: () => done(send('HEAL')),
    settled: (timeout) => done(send('SETTLE', keywords({ timeout }))),
  };
  const nodeAt = (port: RawReply) => nodes.find((node) => node.port === Number(port))!;
  return { deployment, nodeAt, send };
}

function portOf(node: SpawnedNode): number {
  if (typeof node?.port === 'number') return node.port;
  throw new TypeError('Expected a node. The results of masterOf() and master() must be awaited.');
}
