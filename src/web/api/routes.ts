/** The web UI's JSON API: its endpoints and actions, by their path below `/api/`. */
import { channels } from './channels.js';
import { command, commandHint } from './command.js';
import { deleteKeys } from './delete-keys.js';
import type { Actions, Endpoints } from './endpoint.js';
import { keys, sample } from './keys.js';
import { nodes } from './nodes.js';
import { memory, tree } from './prefixes.js';
import { search, searchIndex, searchIndexes } from './search.js';
import { clients, clusterKeys, clusterSlowlog, databases, overview } from './status.js';
import { TYPE_ENDPOINTS } from './types/routes.js';
import { VALUE_ACTIONS, VALUE_ENDPOINTS } from './values/routes.js';

/** The endpoints that a Sentinel has too. */
export const SENTINEL_ENDPOINTS = {
  overview,
  clients,
  doctor: async (request) => (await import('./doctor.js')).doctor(request),
} satisfies Partial<Endpoints>;

/** The endpoints that read no keys, so that they work while a synchronous group does not serve. */
export const STATUS_ENDPOINTS = {
  ...SENTINEL_ENDPOINTS,
  'cluster-slowlog': clusterSlowlog,
  nodes,
  'cluster-keys': clusterKeys,
  databases,
  channels,
} satisfies Partial<Endpoints>;

export const ENDPOINTS: Endpoints = {
  ...STATUS_ENDPOINTS,
  ...TYPE_ENDPOINTS,
  search,
  'search-index': searchIndex,
  'search-indexes': searchIndexes,
  ...VALUE_ENDPOINTS,
  keys,
  sample,
  tree,
  memory,
};

export const ACTIONS: Actions = {
  ...VALUE_ACTIONS,
  command,
  'command-hint': commandHint,
  'delete-keys': deleteKeys,
};
