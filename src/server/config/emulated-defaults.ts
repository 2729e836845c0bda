/** The defaults in which the server that `emulate` names differs from respd. */
import type { DirectiveName } from './directives/index.js';
import { isAmong } from './server-versions.js';
import type { EmulatedServer } from './types/emulated-server.js';

type Defaults = readonly (readonly [name: DirectiveName, text: string])[];

const ALL_CHANNELS: Defaults = [['acl-pubsub-default', 'allchannels']];
const FROM_7: Defaults = [['lua-enable-deprecated-api', 'no']];
const FROM_VALKEY_8: Defaults = [
  ...FROM_7,
  ['lazyfree-lazy-eviction', 'yes'],
  ['lazyfree-lazy-expire', 'yes'],
  ['lazyfree-lazy-server-del', 'yes'],
  ['lazyfree-lazy-user-del', 'yes'],
  ['lazyfree-lazy-user-flush', 'yes'],
  ['replica-lazy-flush', 'yes'],
  ['repl-backlog-size', '10mb'],
  ['hide-user-data-from-log', 'yes'],
  ['commandlog-request-larger-than', '1048576'],
  ['commandlog-reply-larger-than', '1048576'],
];

export function emulatedDefaults(server: EmulatedServer | null): Defaults {
  if (server === null) return [];
  const { service } = server;
  const defaults = [...ofVersion(server), ...(service?.allowsAllChannels ? ALL_CHANNELS : [])];
  const databases = service?.databases?.toString();
  if (databases === undefined) return defaults;
  return [...defaults, ['databases', databases], ['cluster-databases', databases]];
}

function ofVersion(server: EmulatedServer): Defaults {
  if (isAmong(server, 'valkey 8.0')) return FROM_VALKEY_8;
  return isAmong(server, 'redis 7.0') ? FROM_7 : ALL_CHANNELS;
}
