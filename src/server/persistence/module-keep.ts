/**
 * Keeps what modules have written into the data besides keys (persistence/rdb/module-data.ts). Search
 * takes what is its own. The rest may go back to a server that has those modules: so each save writes it again.
 *
 * Commands can't make it anew. As long as there is any, the base of an append-only log is RDB data.
 * FLUSHALL removes it, as modules do with theirs: it says something of keys that are gone.
 */
import type { ModuleData } from '../../persistence/rdb/module-data.js';
import type { Log } from '../api/log.js';
import type { ModuleDataOwner } from '../api/module.js';

export class ModuleKeep {
  private unread: readonly ModuleData[] = [];

  constructor(
    private readonly log: Log,
    private readonly owner: ModuleDataOwner,
  ) {}

  get all(): readonly ModuleData[] {
    return [...this.unread, ...this.owner.save()];
  }

  get isEmpty(): boolean {
    return this.unread.length === 0 && this.owner.isEmpty;
  }

  /** Takes what was loaded, in place of what the same modules had written before. */
  add(found: readonly ModuleData[]): void {
    const loaded = this.owner.take(found);
    if (loaded.length === 0) return;
    const news = loaded.filter(({ id }) => this.unread.every((data) => data.id !== id));
    const others = this.unread.filter(({ id }) => loaded.every((data) => data.id !== id));
    this.unread = [...others, ...loaded];
    if (news.length === 0) return;
    const names = [...new Set(news.map(({ module }) => `'${module}'`))].join(', ');
    this.log.warning(
      `The data have a part that only these modules understand: ${names}. They are not in ` +
        'respd, so their commands are missing, but nothing is lost: the part is written again with ' +
        'each save.',
    );
  }

  /** All keys are gone. */
  flushed(): void {
    if (this.unread.length === 0) return;
    this.unread = [];
    this.log.notice('With all keys, what modules had written about them was removed');
  }
}
