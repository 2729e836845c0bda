/** Parses the arguments of `respd cluster`. */

import { type CreateServerOptions, MAX_NODES } from '../../library/own-options.js';
import { BUS_PORT_OFFSET } from '../../server/api/cluster/cluster.js';
import type { Option } from '../../server/config/command-line.js';
import { givenDirectives } from '../given-directives.js';
import { OptionList } from '../option-list.js';
import { UsageError } from '../usage-error.js';

export interface ClusterShape {
  readonly masters: number;
  /** Per master. */
  readonly replicas: number;
  /** The port of the first node. */
  readonly port: number;
}

export interface ClusterOptions {
  /** Only the options that were given. */
  readonly shape: Partial<ClusterShape>;
  /** Undefined if nothing is persisted. */
  readonly dir: string | undefined;
  /** The HTTP port of the first node; 0 for none. */
  readonly httpPort: number;
  /** All other options with their values. They are passed to each node. */
  readonly directives: readonly Option[];
  /** The values that they set, also through included files. */
  readonly given: CreateServerOptions;
}

export const DEFAULT_PORT = 7000;

export const CLUSTER_HELP = `Usage: respd cluster [--masters 3] [--replicas 1] [--port N] [--dir FOLDER] [--directive value ...]

Runs a cluster on this machine, with one process per node. Ctrl-C stops all nodes.

  --masters N     number of masters
  --replicas N    number of replicas per master
  --port N        port of the first node; the others count up from it, as with --http-port
                  (default: ${DEFAULT_PORT}, or the next free range of ports)
  --dir FOLDER    keep data and node IDs in FOLDER; without it, nothing is persisted

Any other option is a directive and applies to every node. Nodes listen on 127.0.0.1 unless
--bind is given. Redirections name the host that the client connected to.
`;

const MAX_PORT = 65535 - MAX_NODES;
const OWN = ['masters', 'replicas', 'port', 'dir', 'http-port'];
/**
 * Directives that the nodes cannot share, or that would keep the launcher from supervising them.
 */
const REFUSED =
  /^(daemonize|unixsocket|pidfile|addresses-file|exit-with-parent|tls(-.*)?|cluster-(enabled|port|config-file|announce-.*port))$/;

/** @throws UsageError */
export function parseClusterOptions(args: readonly string[]): ClusterOptions {
  if (args[0]?.startsWith('-') === false)
    throw new UsageError(
      `${args[0]} is not an option. respd cluster has no subcommands: it starts all nodes, and Ctrl-C stops them. See respd cluster --help.`,
    );
  const list = new OptionList(args, 'respd cluster');
  const directives = list.all.filter(([name]) => !OWN.includes(name));
  for (const [name] of directives) {
    if (REFUSED.test(name))
      throw new UsageError(`--${name} applies only to nodes that are started individually.`);
  }
  if (list.text('dir') === '') throw new UsageError('--dir requires a directory.');
  const shape = {
    masters: list.number('masters', 1, MAX_NODES),
    replicas: list.number('replicas', 0, MAX_NODES),
    port: list.number('port', 1, MAX_PORT - BUS_PORT_OFFSET),
  };
  return {
    shape,
    dir: list.text('dir'),
    httpPort: list.number('http-port', 0, MAX_PORT) ?? 0,
    directives,
    given: givenDirectives(undefined, directives, OWN).options,
  };
}
