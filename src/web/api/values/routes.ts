/** The endpoints and actions of the value panel. */
import type { Actions, Endpoints } from '../endpoint.js';
import { keyFacts, streamGroups } from '../key.js';
import { addElement, addJson, newKey } from './add.js';
import { content, download } from './content.js';
import { deleteValue, editValue, expireField } from './edit.js';
import { elements } from './elements.js';
import { json } from './json.js';
import { ackPending, claimPending, pending } from './pending.js';
import { rename } from './rename.js';

export const VALUE_ENDPOINTS = {
  'key-facts': keyFacts,
  'stream-groups': streamGroups,
  pending,
  elements,
  json,
  content,
  download,
} satisfies Partial<Endpoints>;

export const VALUE_ACTIONS = {
  'new-key': newKey,
  rename,
  'add-element': addElement,
  'add-json': addJson,
  'edit-value': editValue,
  'delete-value': deleteValue,
  'expire-field': expireField,
  'ack-pending': ackPending,
  'claim-pending': claimPending,
} satisfies Partial<Actions>;
