/**
 * Decides whether to accept a connection: at most `maxclients` at once, and in protected mode no
 * remote clients while the default user has no password.
 *
 * A rejected client gets one error reply before it has sent anything. For TLS, the limit is checked
 * before the handshake, when no error can be sent yet, so that a connection flood cannot force the
 * server through expensive handshakes.
 */

import type { Peer } from '../clients/peers.js';
import type { DirectiveValues } from '../config/directives/index.js';
import type { SpareFiles } from './open-files.js';

const FULL = Buffer.from('-ERR max number of clients reached\r\n');
const FULL_CLUSTER = Buffer.from('-ERR max number of clients + cluster connections reached\r\n');
const PROTECTED = Buffer.from(
  '-DENIED Redis is running in protected mode because protected mode is enabled and no password ' +
    'is set for the default user. In this mode connections are only accepted from the loopback ' +
    'interface. If you want to connect from external computers to Redis you may adopt one of the ' +
    "following solutions: 1) Just disable protected mode sending the command 'CONFIG SET " +
    "protected-mode no' from the loopback interface by connecting to Redis from the same host the " +
    'server is running, however MAKE SURE Redis is not publicly accessible from internet if you ' +
    'do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just ' +
    'disable the protected mode by editing the Redis configuration file, and setting the ' +
    "protected mode option to 'no', and then restarting the server. 3) If you started the server " +
    "manually just for testing, restart it with the '--protected-mode no' option. 4) Set up an " +
    'authentication password for the default user. NOTE: You only need to do one of the above ' +
    'things in order for the server to start accepting connections from the outside.\r\n',
);

export interface AcceptPolicyParts {
  readonly values: DirectiveValues;
  /** The number of clients, including pending TLS handshakes. */
  connections(): number;
  readonly files: SpareFiles;
  /** Whether the default user needs no authentication. */
  defaultUserIsOpen(): boolean;
  /** How many connections beyond `maxclients` are kept for the other members of a synchronous group. */
  reserve(): number;
}

export class AcceptPolicy {
  constructor(private readonly parts: AcceptPolicyParts) {}

  /** Whether there is no capacity for another connection. @param descriptor of its socket, or -1 */
  isFull(descriptor: number, mayBeMember = true): boolean {
    const { connections, files, reserve, values } = this.parts;
    const limit = values.maxclients + (mayBeMember ? reserve() : 0);
    return connections() >= limit || files.isTouchedBy(descriptor);
  }

  /** The error with which to reject a connection, or undefined to accept it. */
  refusal(peer: Peer, descriptor: number): Buffer | undefined {
    const { values } = this.parts;
    if (this.isFull(descriptor, peer.isMember === true))
      return values['cluster-enabled'] ? FULL_CLUSTER : FULL;
    if (values['protected-mode'] && !peer.isLocal && this.parts.defaultUserIsOpen()) {
      return PROTECTED;
    }
    return undefined;
  }
}
