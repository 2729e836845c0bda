/** The directory of `respd cluster`. Each node has a subdirectory that is named after its port. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { firstNodesFiles } from '../../cluster/bootstrap.js';
import { ID_LENGTH } from '../../cluster/bus/packet.js';
import { nodeDisk } from '../../formats/disk.js';
import { hasFile } from '../../formats/small-file.js';
import { MAX_NODES } from '../../library/own-options.js';
import { BUS_PORT_OFFSET } from '../../server/api/cluster/cluster.js';
import { UsageError } from '../usage-error.js';
import type { ClusterShape } from './cluster-options.js';

const FILE = 'nodes.conf';

/**
 * Reuses the cluster in `dir`, or writes the nodes.conf files of a new one.
 * @param ip the address at which the nodes reach each other
 * @param choosePort gives the first port of a new cluster, if `shape` has none
 * @returns the nodes' ports, and whether they are new
 * @throws UsageError
 */
export async function prepareFolder(
  dir: string,
  shape: Partial<ClusterShape>,
  ip: string,
  choosePort: (nodeCount: number) => Promise<number>,
): Promise<{ ports: number[]; isNew: boolean }> {
  mkdirSync(dir, { recursive: true });
  const known = readdirSync(dir)
    .filter((name) => /^\d+$/.test(name) && isNodeFolder(join(dir, name)))
    .map(Number)
    .sort((a, b) => a - b);
  if (known.length > 0) {
    checkShape(dir, known, shape);
    return { ports: known, isNew: false };
  }
  const { masters = 3, replicas = masters === 1 ? 0 : 1 } = shape;
  const length = masters * (1 + replicas);
  if (length > MAX_NODES)
    throw new UsageError(`That is ${length} nodes, and the limit is ${MAX_NODES}.`);
  const first = shape.port ?? (await choosePort(length));
  const ports = Array.from({ length }, (_, i) => first + i);
  const taken = ports.map((port) => join(dir, String(port))).find(existsSync);
  if (taken !== undefined)
    throw new UsageError(`${taken} already exists, and is not the directory of a node.`);
  const newId = () => randomBytes(ID_LENGTH / 2).toString('hex');
  const nodes = ports.map((port) => ({
    id: newId(),
    ip,
    port,
    tlsPort: 0,
    busPort: port + BUS_PORT_OFFSET,
  }));
  for (const [i, text] of firstNodesFiles(nodes, masters).entries()) {
    mkdirSync(join(dir, String(ports[i])));
    writeFileSync(join(dir, String(ports[i]), FILE), text);
  }
  return { ports, isNew: true };
}

/** Throws for an unreadable directory, because its node must not be silently left out. */
function isNodeFolder(path: string): boolean {
  return nodeDisk.isFolder(path) && hasFile(nodeDisk, join(path, FILE));
}

function checkShape(dir: string, ports: readonly number[], wanted: Partial<ClusterShape>): void {
  const text = readFileSync(join(dir, String(ports[0]), FILE), 'latin1');
  const masters = text.match(/connected \d/g)?.length ?? 0;
  const found = { masters, replicas: ports.length / masters - 1, port: ports[0] };
  for (const name of ['masters', 'replicas', 'port'] as const) {
    if ((wanted[name] ?? found[name]) === found[name]) continue;
    throw new UsageError(
      `${dir} has a cluster of ${ports.length} nodes with ${masters} masters, starting at port ${ports[0]}. ` +
        `Omit --${name}, or use another --dir.`,
    );
  }
}
