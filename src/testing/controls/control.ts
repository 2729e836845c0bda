/** The declaration of one subcommand of RESPD, and what its handler gets. */

import type { RespdNode } from '../../library/deployments/types.js';
import type { EmbeddedServer } from '../../library/embedded-server.js';
import type { ArgCursor } from '../../resp/arg-cursor.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import type { Descriptor } from '../remote/descriptor.js';
import type { Controller } from './controller.js';

/** Keeps a server running until it is closed. It is usually a connection to the control port. */
export interface Lease {
  readonly closed: boolean;
}

/** controlled-server.ts, as the subcommands see it. */
export interface ControlOwner {
  readonly controller: Controller;
  connections(): Promise<number>;
  hold(lease: Lease): Promise<void>;
  drain(lease: Lease): Promise<void>;
  isDrained(lease: Lease): Promise<boolean>;
  release(lease: Lease): Promise<void>;
  create(lease: Lease): Promise<Descriptor>;
}

export interface Control {
  /** The name and the arguments (commands/declare/syntax.ts). `NODE` comes first, if it is allowed. */
  readonly syntax: string;
  readonly summary: string;
  /** It would cut off or count its own connection to the server, or it bypasses ACLs. */
  readonly needsControlPort?: true;
  /** Reads the arguments. @returns the action, whose result is the reply; undefined stands for OK */
  parse(request: Request): () => unknown;
}

export const NODE = '[NODE port:int]';

const NEEDS_NODE =
  'In a cluster, name one node with NODE <port>. With respd/test, use a node of currentCluster().';

export class Request {
  readonly controller: Controller;
  /** The node that the NODE option names. */
  readonly node: RespdNode | undefined;

  constructor(
    readonly owner: ControlOwner,
    readonly client: Lease,
    readonly cursor: ArgCursor,
    takesNode: boolean,
  ) {
    this.controller = owner.controller;
    this.node = takesNode && cursor.take('NODE', 1) ? this.nextNode() : undefined;
  }

  get deployment(): NonNullable<Controller['deployment']> {
    const { deployment } = this.controller;
    if (deployment === undefined) throw new Error('This needs a cluster, a group or Sentinels.');
    return deployment;
  }

  /** The named node, or else all data nodes. */
  get servers(): EmbeddedServer[] {
    return this.node ? [this.node.server as EmbeddedServer] : this.controller.dataServers;
  }

  /** The named node, or else the only master. */
  get server(): EmbeddedServer {
    const [server, other] = this.node ? this.servers : this.controller.masters;
    if (other !== undefined) throw new Error(NEEDS_NODE);
    return server!;
  }

  /** Consumes the port of a node. */
  nextNode(): RespdNode {
    const port = this.cursor.int();
    const node = this.deployment.nodes.find((one) => one.port === port);
    if (node === undefined) throw new RangeError(`No node has port ${port}. See RESPD NODES.`);
    return node;
  }

  nextText(): string {
    return String(this.cursor.view());
  }

  /** Consumes the remaining arguments, of which there must be at least one. */
  rest<Value>(next: () => Value): Value[] {
    const values = [next()];
    while (this.cursor.hasNext) values.push(next());
    return values;
  }

  /** Consumes the remaining arguments as pairs of a keyword and a value. The result has lowercase names. */
  options<Text extends string, Count extends string>(
    texts: readonly Text[],
    numbers: readonly Count[],
  ): Partial<Record<Text, string> & Record<Count, number>> {
    const { cursor } = this;
    const found: Record<string, string | number> = {};
    while (cursor.hasNext) {
      const name = cursor.text().toLowerCase();
      if (texts.includes(name as Text)) found[name] = this.nextText();
      else if (numbers.includes(name as Count)) found[name] = cursor.double();
      else throw SYNTAX_ERROR;
    }
    return found as Partial<Record<Text, string> & Record<Count, number>>;
  }
}
