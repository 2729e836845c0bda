/** The subcommands of RESPD for clusters, groups and Sentinel deployments. They identify a node by its port. */
import type { RespdCluster, RespdNode } from '../../library/deployments/types.js';
import { type Control, NODE, type Request } from './control.js';

export const DEPLOYMENT_CONTROLS: readonly Control[] = [
  {
    syntax: 'NODES',
    summary: 'Returns the port, role and state of each node.',
    parse: (request) => () =>
      request.deployment.nodes.map(({ port, role, state }) => [port, role, state]),
  },
  {
    syntax: 'MASTER [keyname]',
    summary: "Returns the port of a key's master in a cluster, or else of the only master.",
    parse(request) {
      const { deployment } = request;
      const master =
        'master' in deployment ? deployment.master : deployment.masterOf(request.nextText());
      return () => master.port;
    },
  },
  {
    syntax: `FAILOVER ${NODE}`,
    summary: 'Promotes a replica of a master. Returns the port of the new master.',
    needsControlPort: true,
    parse({ deployment, server }) {
      const master = deployment.nodes.find((node) => node.server === server)!;
      if ('master' in deployment && master !== deployment.master)
        throw new Error(`${master.name} is not the master.`);
      return async () => (await deployment.failover(master)).port;
    },
  },
  {
    syntax: 'CUT port:int... [FROM port:int...]',
    summary: 'Creates a network partition between these nodes and the others.',
    parse(request) {
      const { cursor, deployment } = request;
      const some = [request.nextNode()];
      let others: RespdNode[] | undefined;
      while (cursor.hasNext) {
        if (cursor.take('FROM')) others = request.rest(() => request.nextNode());
        else some.push(request.nextNode());
      }
      return () => deployment.cut(some, others);
    },
  },
  {
    syntax: 'HEAL',
    summary: 'Removes all partitions.',
    parse: (request) => () => request.deployment.heal(),
  },
  {
    syntax: 'SETTLE [TIMEOUT milliseconds:int]',
    summary: 'Waits until the nodes agree on the masters, and the replicas are connected.',
    parse(request) {
      const { timeout } = request.options([], ['timeout']);
      return () => request.deployment.settled(timeout);
    },
  },
  {
    syntax: `OPENSLOT ${NODE} keyname`,
    summary: "Starts migrating a key's slot to a node, or to the next master. Returns an ID.",
    parse(request) {
      const { controller, node } = request;
      const key = request.nextText();
      return async () => controller.slotMoves.add(await clusterOf(request).openSlot(key, node));
    },
  },
  {
    syntax: 'MOVEKEYS id:int keyname...',
    summary: 'Migrates some keys of an open slot.',
    parse(request) {
      const move = request.controller.slotMoves.find(request.cursor.int());
      if (move === undefined) throw new Error('This slot migration has finished.');
      const keys = request.rest(() => request.nextText());
      return async () => {
        for (const key of keys) await move.move(key);
      };
    },
  },
  {
    syntax: 'FINISHSLOT id:int',
    summary: 'Migrates the remaining keys of an open slot, and assigns it to the target.',
    parse({ controller, cursor }) {
      const id = cursor.int();
      return () => controller.finishSlotMove(id);
    },
  },
];

function clusterOf({ deployment }: Request): RespdCluster {
  if ('masterOf' in deployment) return deployment;
  throw new Error('This needs a cluster.');
}
