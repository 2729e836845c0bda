/** Reads the node that the user has named, and then the nodes that it leads to. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { isElecting } from '../../doctor/group-views.js';
import { readNode } from '../../doctor/read-node.js';
import { type Failure, Reading } from '../../doctor/reading.js';
import { clearTimeout, setTimeout } from '../../platform/timers.js';
import { isLocal } from '../../server/clients/access-advice.js';
import { CommandError, Link } from '../../server/network/link.js';
import { addressText } from '../../text/host-port.js';
import type { ClientOptions } from '../client/client-options.js';
import { dial, handshakeOf, reportOf, shakeHands } from '../client/connection.js';
import type { DoctorOptions } from './doctor-options.js';
import { explainFailure } from './failed-connection.js';
import { isNeighbor, type Neighbor, neighborsOf } from './neighbors.js';
import { findTranslation } from './translation.js';

const AT_ONCE = 32;

export async function readNodes({
  client,
  followsLoopback,
  isSingle,
  sentinelLogin,
}: DoctorOptions): Promise<(Reading | Failure)[]> {
  const first = await visit({ ...client, ...sentinelLogin }, !isSingle);
  if (!(first instanceof Reading)) return [{ ...first, role: 'named' }];
  if (isSingle) return [first];
  const results: (Reading | Failure)[] = [first];
  /** Addresses, and run IDs: one server may have several addresses. */
  const seen = new Set([first.address, first.text('run_id')]);
  const isNew = (name: string | undefined) => !seen.has(name) && Boolean(seen.add(name));
  const waiting: Neighbor[] = [];
  const skipped = new Map<string, Failure>();
  const skip = ({ host, port }: Neighbor, cause: string) => {
    const address = addressText(host, port);
    const reason = `${cause}, so a loopback address that it names may lead to another program. If it does not, add --follow-loopback.`;
    skipped.set(address, { address, reason });
  };
  const follow = (node: Reading, ownHost: string) => {
    const all = results.filter((result) => result instanceof Reading);
    const translation = followsLoopback ? undefined : node.translation;
    for (const neighbor of neighborsOf(node, all)) {
      if (translation !== undefined && isLocal(neighbor.host)) {
        skip(neighbor, `${node.address} ${translation}`);
        continue;
      }
      const host = isLocal(neighbor.host) && !isLocal(ownHost) ? ownHost : neighbor.host;
      if (isNew(addressText(host, neighbor.port))) waiting.push({ ...neighbor, host });
    }
  };
  // A cluster node or a Sentinel names all others. Replicas form a tree.
  const isTree = !first.isInCluster && first.role !== 'sentinel';
  follow(first, client.host);
  while (waiting.length > 0) {
    const batch = waiting.splice(0, AT_ONCE);
    const visits = batch.map(({ host, port, role }) =>
      visit({ ...client, ...(role === 'sentinel' && sentinelLogin), host, port, path: '' }, true),
    );
    for (const [i, node] of (await Promise.all(visits)).entries()) {
      if (!(node instanceof Reading))
        results.push({ ...node, role: batch[i]!.role === 'master' ? 'master' : 'other' });
      else if (!isNeighbor(node, batch[i]!))
        results.push({
          address: node.address,
          reason: 'Another server answers at this address, or its restart has gone unnoticed.',
        });
      else if (isNew(node.text('run_id') ?? `at ${node.address}`)) {
        results.push(node);
        if (isTree) follow(node, batch[i]!.host);
      } else if (
        results[0] === first &&
        isElecting(first) &&
        node.text('run_id') === first.text('run_id')
      )
        // The user may have named a `synchronous-port`, which leads to another member after a failover.
        results[0] = node;
    }
    // The other nodes may reach one that the first regards as down.
    if (!isTree && waiting.length === 0) follow(first, client.host);
  }
  return [...results, ...skipped.values()];
}

async function visit(options: ClientOptions, comparesNodes: boolean): Promise<Reading | Failure> {
  const { connectTimeoutMs, host, path, port } = options;
  const address = path || addressText(host, port);
  let opened: Link | undefined;
  const attempt = { isConnected: false, hasTimedOut: false };
  const noAnswer = `No answer within ${connectTimeoutMs / 1000} s`;
  const timer = setTimeout(() => {
    attempt.hasTimedOut = true;
    opened?.close(noAnswer);
  }, connectTimeoutMs);
  try {
    const { link, socket } = await dial(options, (socket) => {
      opened = new Link(socket);
      socket.once('connect', () => {
        attempt.isConnected = true;
      });
      return { link: opened, socket };
    });
    await shakeHands(link, handshakeOf(options)).catch((error: Error) => {
      // Sentinels often need no password although their servers do.
      if (!error.message.includes('without any password configured')) throw error;
    });
    const node = await readNode(address, (...args) => link.command(...args), comparesNodes);
    node.certificate = certificateOf(socket);
    const namesOthers =
      node.isInCluster || node.role === 'sentinel' || neighborsOf(node, [node]).length > 0;
    if (comparesNodes && namesOthers) node.translation = await findTranslation(node, link, socket);
    return node;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    clearTimeout(timer);
    const isSilent = attempt.isConnected && attempt.hasTimedOut;
    const reason = isSilent ? noAnswer : reportOf(error).replace(/^Error: /, '');
    if (error.code !== 'CLOSED') return { address, reason };
    return { address, ...(await explainFailure(options, { ...attempt, reason })) };
  } finally {
    clearTimeout(timer);
    opened?.close();
  }
}

function certificateOf(socket: Socket | TLSSocket): Reading['certificate'] {
  const certificate = 'encrypted' in socket ? socket.getPeerX509Certificate() : undefined;
  return (
    certificate && {
      fromMs: Date.parse(certificate.validFrom),
      toMs: Date.parse(certificate.validTo),
    }
  );
}
