/** `spawnServer`, `spawnCluster` and `spawnSentinels`: hosts in threads of their own, and the handles to them. */
import type { CreateClusterOptions, CreateSentinelsOptions } from '../deployments/types.js';
import type { CreateServerOptions } from '../own-options.js';
import type { RawReply } from '../testing/call-values.js';
import type { Hosted, Plan } from './descriptor.js';
import {
  dataControls,
  done,
  keywords,
  nodeControls,
  type Send,
  senderTo,
  serverHandle,
} from './handle.js';
import { startThread } from './thread.js';
import type {
  SpawnedCluster,
  SpawnedDeployment,
  SpawnedNode,
  SpawnedSentinels,
  SpawnedServer,
} from './types.js';

/**
 * Like `createServer`, but the server runs in a thread of its own, so it answers while this one is busy or
 * waits for a child process. Its methods return promises.
 */
export async function spawnServer(options: CreateServerOptions = {}): Promise<SpawnedServer> {
  return closableHandle(await startThread({ kind: 'server', options }));
}

export function closableHandle({ close, descriptor }: Hosted): SpawnedServer {
  return { ...serverHandle(() => descriptor), close, [Symbol.asyncDispose]: close };
}

/** Like `createCluster`, in a thread of its own. */
export async function spawnCluster(options: CreateClusterOptions = {}): Promise<SpawnedCluster> {
  const { deployment, nodeAt, send } = await spawnDeployment({ kind: 'cluster', options });
  return {
    ...deployment,
    masterOf: async (key) => nodeAt(await send('MASTER', [key])),
    failover: async ({ port }) => nodeAt(await send('FAILOVER', ['NODE', port])),
    async openSlot(key, target) {
      const id = String(await send('OPENSLOT', [...keywords({ node: target?.port }), key]));
      return {
        move: (...keys) => done(send('MOVEKEYS', [id, ...keys])),
        finish: () => done(send('FINISHSLOT', [id])),
      };
    },
  };
}

/** Like `createSentinels`, in a thread of its own. */
export async function spawnSentinels(
  options: CreateSentinelsOptions = {},
): Promise<SpawnedSentinels> {
  const { deployment, masterName, nodeAt, send } = await spawnDeployment({
    kind: 'sentinels',
    options,
  });
  return {
    ...deployment,
    name: masterName!,
    master: async () => nodeAt(await send('MASTER')),
    failover: async () => nodeAt(await send('FAILOVER')),
  };
}

interface DeploymentParts {
  readonly deployment: SpawnedDeployment;
  readonly masterName: string | undefined;
  readonly send: Send;
  nodeAt(port: RawReply): SpawnedNode;
}

async function spawnDeployment(plan: Plan): Promise<DeploymentParts> {
  const { close, descriptor } = await startThread(plan);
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
  const ports = (some: readonly SpawnedNode[]) => some.map(({ port }) => port);
  const deployment: SpawnedDeployment = {
    ...dataControls(send),
    nodes,
    addresses: descriptor.addresses!,
    cut: async (some, others = nodes) =>
      done(send('CUT', [...ports(some), 'FROM', ...ports(others)])),
    heal: () => done(send('HEAL')),
    settled: (timeout) => done(send('SETTLE', keywords({ timeout }))),
    close,
    [Symbol.asyncDispose]: close,
  };
  const nodeAt = (port: RawReply) => nodes.find((node) => node.port === Number(port))!;
  return { deployment, masterName: descriptor.masterName, nodeAt, send };
}
