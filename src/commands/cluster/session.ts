/** ASKING, READONLY and READWRITE: per-connection cluster flags. */

import type { Call } from '../../server/api/call.js';
import { ClientFlag, ClientGate } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { clusterOf } from './cluster-of.js';

export const asking: CommandSpec = {
  name: 'asking',
  summary: 'Lets the next command access a slot that is being imported, after an -ASK redirection.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 1,
  flags: ['fast'],
  categories: ['connection'],
  reply: 'OK',
  run(call: Call) {
    clusterOf(call);
    call.client.gate |= ClientGate.Asking;
    call.reply.ok();
  },
};

export const readonly: CommandSpec = {
  name: 'readonly',
  summary: 'Lets this connection read from a cluster replica instead of being redirected.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 1,
  flags: ['fast', 'loading', 'stale'],
  traits: ['Handshake'],
  categories: ['connection'],
  reply: 'OK',
  run(call: Call) {
    requireRedirections(call);
    call.client.flags |= ClientFlag.Readonly;
    call.reply.ok();
  },
};

export const readwrite: CommandSpec = {
  name: 'readwrite',
  summary: 'Cancels READONLY for this connection.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 1,
  flags: ['fast', 'loading', 'stale'],
  categories: ['connection'],
  reply: 'OK',
  run(call: Call) {
    requireRedirections(call);
    call.client.flags &= ~ClientFlag.Readonly;
    call.reply.ok();
  },
};

/** Without cluster mode, only a client that has sent CLIENT CAPA REDIRECT is redirected. */
function requireRedirections(call: Call): void {
  if ((call.client.flags & ClientFlag.FollowsRedirect) === 0) clusterOf(call);
}
