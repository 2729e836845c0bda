/** The POST requests below `/api/` that are answered by a live stream. They do not need `http-write`. */

import type { StreamRoute } from '../contract/routes.js';
import { monitorSource } from './monitor.js';
import type { SourceFactory } from './source.js';
import { subscribeSource } from './subscribe.js';

export const STREAMS: { readonly [R in StreamRoute]: SourceFactory<R> } = {
  monitor: monitorSource,
  subscribe: subscribeSource,
};
