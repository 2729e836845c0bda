/**
 * Connects search to a server. The search engine is loaded and created only when a command or an
 * RDB file needs it, so a server without indexes pays nothing.
 */
import type { ModuleData } from '../../../formats/rdb/module-data.js';
import { onDemand } from '../../../platform/on-demand.js';
import { Args } from '../../../resp/args.js';
import type { Call } from '../../../server/api/call.js';
import type { DefinitionStore } from '../../../server/api/cluster/definitions.js';
import type { ModuleHost, ModulePart } from '../../../server/api/module.js';
import { SearchDefinitions } from './definition-store.js';
import { IncompleteQueries } from './incomplete-queries.js';
import { Search } from './search.js';

/** The type names under which RediSearch stores index definitions and spell-check dictionaries. */
const AUX_TYPES = ['ft_index0', 'scdtype00'];

export class SearchPart implements ModulePart {
  private engine: Search | undefined = undefined;
  private store: DefinitionStore | undefined = undefined;
  readonly incomplete: IncompleteQueries;

  constructor(private readonly host: ModuleHost) {
    this.incomplete = new IncompleteQueries(host.clock, host.log);
  }

  get search(): Search {
    const { clock, config, hardLimitBytes, isLoading, keyspace, mustWait, setBacklogged } =
      this.host;
    this.engine ??= new (onDemand(Search))({
      clock,
      keyspace,
      directives: config.values,
      hardLimitBytes,
      isLoading,
      mustWait,
      setBacklogged,
      expiresInCluster: (name) => this.host.expireInCluster(`index ${name}`),
      expired: (name) => this.propagateDrop(name),
      warn: (message) => this.host.log.warning(message),
    });
    return this.engine;
  }

  get isEmpty(): boolean {
    return this.engine?.isEmpty ?? true;
  }

  *infoLines(): Generator<[string, number]> {
    if (this.engine === undefined) return;
    const indexes = [...this.engine.indexes.values()];
    const { timeouts, cutExpansions } = this.incomplete;
    yield ['search_number_of_indexes', indexes.length];
    yield ['search_number_of_disabled_indexes', this.engine.disabled.size];
    yield ['search_global_total_user', this.engine.cursors.size];
    yield ['search_global_total_internal', this.engine.shardCursors.size];
    yield ['search_shard_total_query_errors_timeout', timeouts.error];
    yield ['search_shard_total_query_warnings_timeout', timeouts['partial result']];
    yield ['search_shard_total_query_warnings_max_prefix_expansions', cutExpansions];
    for (const n of [1, 2, 3, 4])
      yield [`search_dialect_${n}`, Number(indexes.some(({ dialects }) => dialects.has(n)))];
  }

  definitions(): DefinitionStore {
    this.store ??= new (onDemand(SearchDefinitions))(this.search, this.host.clock);
    return this.store;
  }

  cron(): void {
    this.engine?.cron();
  }

  reduceBacklog(micros: number): void {
    this.engine?.reduceBacklog(micros);
  }

  stop(): void {
    this.engine?.stop();
  }

  roleChanged(): void {
    this.engine?.restartIdleTimers();
  }

  save(): ModuleData[] {
    return this.engine?.save() ?? [];
  }

  requests(): Args[] {
    return this.engine?.requests() ?? [];
  }

  take(loaded: readonly ModuleData[]): ModuleData[] {
    this.engine?.rebuild();
    return loaded.filter((data) => {
      if (!AUX_TYPES.includes(data.module)) return true;
      try {
        this.search.load(data);
        return false;
      } catch (error) {
        const reason = error instanceof Error ? error.message : JSON.stringify(error);
        this.host.log.warning(`Can't load the search data of '${data.module}': ${reason}`);
        return true;
      }
    });
  }

  /** A TEMPORARY index has expired. */
  private propagateDrop(name: string): void {
    this.host.propagate(
      Args.from(['_FT._DROPINDEXIFX', Buffer.from(name, 'latin1'), '_FORCEKEEPDOCS']),
    );
  }
}

/** The search engine of the server that runs a command. */
export function searchOf({ server }: Pick<Call, 'server'>): Search {
  return server.modules.part(SearchPart).search;
}
