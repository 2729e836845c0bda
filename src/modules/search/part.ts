/** Search as a part of a server. Nothing of it is read or made before a command or a dump needs it. */
import type { ModuleData } from '../../persistence/rdb/module-data.js';
import { onDemand } from '../../platform/on-demand.js';
import { Args } from '../../resp/args.js';
import { PropagateTo } from '../../server/api/propagation.js';
import type { ServerApi } from '../../server/api/server.js';
import type { Cron } from '../../server/cron.js';
import type { ServerPart } from '../../server/part.js';
import type { ModuleDataOwner } from '../../server/persistence/module-keep.js';
import type { Propagation } from '../../server/propagation/propagation.js';
import { Search } from './search.js';

type Parts = Pick<ServerApi, 'clock' | 'keyspace' | 'log'> & { readonly propagation: Propagation };

const MODULES = ['ft_index0', 'scdtype00'];

export class SearchPart implements ServerPart, ModuleDataOwner {
  private made: Search | undefined = undefined;

  constructor(
    private readonly parts: Parts,
    private readonly mustWait: () => boolean,
  ) {}

  get search(): Search {
    const { clock, keyspace } = this.parts;
    this.made ??= new (onDemand(Search))({
      clock,
      keyspace,
      mustWait: this.mustWait,
      expired: (name) => this.expired(name),
    });
    return this.made;
  }

  get isEmpty(): boolean {
    return this.made?.isEmpty ?? true;
  }

  schedule(cron: Cron): void {
    cron.every(0, () => this.made?.cron());
  }

  roleChanged(): void {
    this.made?.restartIdleTimers();
  }

  save(): ModuleData[] {
    return this.made?.save() ?? [];
  }

  take(loaded: readonly ModuleData[]): ModuleData[] {
    this.made?.rebuild();
    return loaded.filter((data) => {
      if (!MODULES.includes(data.module)) return true;
      try {
        this.search.load(data);
        return false;
      } catch (error) {
        const reason = error instanceof Error ? error.message : JSON.stringify(error);
        this.parts.log.warning(`Search can't read the data of '${data.module}': ${reason}`);
        return true;
      }
    });
  }

  private expired(name: string): void {
    const { keyspace, propagation } = this.parts;
    const request = Args.from(['FT._DROPINDEXIFX', Buffer.from(name, 'latin1'), '_FORCEKEEPDOCS']);
    propagation.also(keyspace.databases[0]!, request, PropagateTo.All);
    propagation.propagatePending();
  }
}
