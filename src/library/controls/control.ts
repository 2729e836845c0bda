/** The declaration of one subcommand of RESPD, and what its handler gets. */
import type { ArgCursor } from '../../resp/arg-cursor.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import type { RespdNode } from '../deployments/types.js';
import type { Descriptor } from '../remote/descriptor.js';
import type { RunningServer } from '../running-server.js';
import type { Controller } from './controller.js';

/** A client that keeps a server running. */
export interface Holder {
  readonly closed: boolean;
}

/** The owner of a subject, as the subcommands see it (host.ts). */
export interface ControlHost {
  readonly controller: Controller;
  hold(holder: Holder): void;
  release(holder: Holder): Promise<void>;
  /** Starts another subject with the same options. */
  create(holder: Holder): Promise<Descriptor>;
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

export class Request {
  readonly controller: Controller;
  /** The node that the NODE option names. */
  readonly node: RespdNode | undefined;

  constructor(
    readonly host: ControlHost,
    readonly client: Holder,
    readonly cursor: ArgCursor,
    takesNode: boolean,
  ) {
    this.controller = host.controller;
    this.node = takesNode && cursor.take('NODE', 1) ? this.nextNode() : undefined;
  }

  get deployment(): NonNullable<Controller['subject']['deployment']> {
    const { deployment } = this.controller.subject;
    if (deployment === undefined) throw new Error('This needs a cluster or Sentinels.');
    return deployment;
  }

  /** The named node, or else all data nodes. */
  get servers(): RunningServer[] {
    return this.node ? [this.node.server as RunningServer] : this.controller.subject.dataServers;
  }

  /** The named node, or else the only master. */
  get server(): RunningServer {
    const [server, other] = this.node ? this.servers : this.controller.subject.masters;
    if (other !== undefined) throw new Error('In a cluster, name one node with NODE <port>.');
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
