/** The web UI's JSON API: its endpoints and actions, by their path below `/api/`. */
import { command } from './command.js';
import { deleteKeys } from './delete-keys.js';
import type { Action, Endpoint } from './endpoint.js';
import { key } from './key.js';
import { keys, sample } from './keys.js';
import { memory, tree } from './prefixes.js';
import { clients, overview, slowlog } from './status.js';
import { TYPE_ENDPOINTS } from './types/routes.js';

/** The endpoints that a Sentinel has too. */
export const SENTINEL_ENDPOINTS: Readonly<Record<string, Endpoint>> = { overview, clients };

export const ENDPOINTS: Readonly<Record<string, Endpoint>> = {
  ...SENTINEL_ENDPOINTS,
  ...TYPE_ENDPOINTS,
  slowlog,
  keys,
  sample,
  tree,
  memory,
  key,
};

export const ACTIONS: Readonly<Record<string, Action>> = {
  command,
  'delete-keys': deleteKeys,
};
