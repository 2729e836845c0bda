/**
 * The contract between the server and a module that has state outside the keyspace, such as the
 * indexes of search. Each server creates one instance of the module's part class. Commands get it
 * back, typed, with `server.modules.part(ThatClass)`, so the core never names a module.
 */

import type { ModuleData } from '../../formats/rdb/module-data.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Args } from '../../resp/args.js';
import type { Clock } from './clock.js';
import type { DefinitionStore } from './cluster/definitions.js';
import type { Config } from './config.js';
import type { Log } from './log.js';

/** What the server provides to a module's part. */
export interface ModuleHost {
  readonly clock: Clock;
  readonly config: Config;
  readonly keyspace: Keyspace;
  readonly log: Log;
  /** Whether background work must pause: during a load or suspended script, or after shutdown. */
  mustWait(): boolean;
  /** Whether data is being loaded, and no client can read it yet. */
  isLoading(): boolean;
  /** While this is set, writes wait for `ModulePart.reduceBacklog`. Only one module may use it. */
  setBacklogged(isFull: boolean): void;
  /** `maxmemory`, if writes may be refused there; 0 if any key can be evicted, or all are accepted. */
  hardLimitBytes(): number;
  /** Propagates a command for database 0, outside any client's command. */
  propagate(command: Args): void;
  /** `DefinitionsApi.expire`; false outside a cluster. */
  expireInCluster(name: string): boolean;
}

/** Module state that is stored in the auxiliary records of an RDB file. */
export interface ModuleDataOwner {
  readonly isEmpty: boolean;
  save(): ModuleData[];
  /**
   * Called after each load, once the keys are in place. @returns the records that it did not
   * consume
   */
  take(loaded: readonly ModuleData[]): readonly ModuleData[];
}

export interface ModulePart extends ModuleDataOwner {
  /** Commands for database 0 that recreate the state on an empty server, and so reach its replicas and AOF. */
  requests(): Args[];
  /** The fields that the module adds to INFO modules. */
  infoLines(): Iterable<[name: string, value: number]>;
  /** The state that all masters of a cluster share. Only one module may have any. */
  definitions?(): DefinitionStore;
  /** Called on each run of the server's cron. */
  cron(): void;
  /** Does work that earlier writes have deferred, for at most this long. Called between two commands. */
  reduceBacklog(micros: number): void;
  /** Called when the server becomes a master or a replica. */
  roleChanged(): void;
  /** Called when the server stops. */
  stop(): void;
}

export type ModulePartClass<Part extends ModulePart = ModulePart> = new (host: ModuleHost) => Part;

export interface ModulesApi extends Pick<ModulePart, 'infoLines' | 'isEmpty'> {
  definitions(): DefinitionStore;
  /** This server's instance of a class that is listed in src/modules/index.ts. */
  part<Part extends ModulePart>(kind: ModulePartClass<Part>): Part;
}
