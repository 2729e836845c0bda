/**
 * The directives in which each form of server differs from redis-server's defaults. The program has
 * none. Several rows can apply, and the user's directives override all. docs/starting.md lists them.
 */
import type { DirectiveOptions } from '../server/config/directives/index.js';
import { givenOptions } from './own-options.js';

export const FORM_DEFAULTS = {
  sentinel: { port: 26379, 'protected-mode': false },
  /** In the container image, every client comes from another address. */
  container: { 'protected-mode': false },
  /**
   * The library, `respd run` and `respd cluster`. Their data sets are small, so a full sync is not
   * worth delaying for further replicas.
   */
  local: { bind: '127.0.0.1', port: 'any', save: '', 'repl-diskless-sync-delay': 0 },
  /** A server of the library or of `respd run` that has no folder. */
  diskless: { appendonly: false, 'repl-diskless-load': 'swapdb' },
  /** `respd run --dir` and `joinServer`. */
  shared: { appendonly: true, logfile: 'respd.log' },
  testControls: { port: 6379, loglevel: 'notice' },
  /** A data node of any cluster, group or Sentinel deployment. */
  node: { 'repl-ping-replica-period': 1 },
  /** A cluster in one process. */
  embeddedCluster: { 'cluster-one-host': true, 'cluster-node-timeout': 2000 },
  /** A synchronous group in one process. */
  embeddedGroup: { 'synchronous-port': 'any', 'synchronous-failover-timeout': 1000 },
  /** `respd cluster`, and what `--dir` adds to it. */
  cluster: { 'cluster-one-host': true, 'cluster-node-timeout': 5000 },
  storedCluster: { appendonly: true, save: undefined },
} as const satisfies Record<string, DirectiveOptions>;

/** Like a spread, but an undefined option leaves its default. */
export function withDefaults<Options extends object>(
  defaults: DirectiveOptions,
  options: Options,
): Options {
  return { ...defaults, ...givenOptions(options) };
}
