/** The web UI's JSON API: its endpoints and actions, by their path below `/api/`. */
import { monitorSource } from '../live/monitor.js';
import type { SourceFactory } from '../live/source.js';
import { subscribeSource } from '../live/subscribe.js';
import { channels } from './channels.js';
import { command } from './command.js';
import { deleteKeys } from './delete-keys.js';
import type { Action, Endpoint } from './endpoint.js';
import { key } from './key.js';
import { keys, sample } from './keys.js';
import { memory, tree } from './prefixes.js';
import { search, searchIndex, searchIndexes } from './search.js';
import { clients, clusterKeys, overview, slowlog } from './status.js';
import { TYPE_ENDPOINTS } from './types/routes.js';
import { VALUE_ACTIONS, VALUE_ENDPOINTS } from './values/routes.js';

/** The endpoints that a Sentinel has too. */
export const SENTINEL_ENDPOINTS: Readonly<Record<string, Endpoint>> = { overview, clients };

export const ENDPOINTS: Readonly<Record<string, Endpoint>> = {
  ...SENTINEL_ENDPOINTS,
  ...TYPE_ENDPOINTS,
  search,
  'search-index': searchIndex,
  'search-indexes': searchIndexes,
  ...VALUE_ENDPOINTS,
  slowlog,
  'cluster-keys': clusterKeys,
  channels,
  keys,
  sample,
  tree,
  memory,
  key,
};

/** POST requests that are answered by a live stream. They do not need `http-write`. */
export const STREAMS: Readonly<Record<string, SourceFactory>> = {
  monitor: monitorSource,
  subscribe: subscribeSource,
};

export const ACTIONS: Readonly<Record<string, Action>> = {
  ...VALUE_ACTIONS,
  command,
  'delete-keys': deleteKeys,
};
