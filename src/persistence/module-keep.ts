/**
 * Holds the modules' auxiliary RDB data (formats/rdb/module-data.ts). The search module takes
 * its own. The rest belongs to unknown modules, and is written back by every save in case the file
 * returns to a server that has them.
 *
 * Commands cannot recreate this data, so while there is any, the AOF base file is written as RDB.
 * FLUSHALL discards it, as real modules do, since it describes keys that no longer exist.
 */
import type { ModuleData } from '../formats/rdb/module-data.js';
import type { Log } from '../server/api/log.js';
import type { ModuleDataOwner } from '../server/api/module.js';

export class ModuleKeep {
  private unread: readonly ModuleData[] = [];

  constructor(
    private readonly log: Log,
    private readonly owner: ModuleDataOwner,
  ) {}

  get all(): readonly ModuleData[] {
    return [...this.unread, ...this.owner.save()];
  }

  get hasUnread(): boolean {
    return this.unread.length > 0;
  }

  get isEmpty(): boolean {
    return this.unread.length === 0 && this.owner.isEmpty;
  }

  /** Adds loaded data. It replaces earlier data of the same modules. */
  add(found: readonly ModuleData[]): void {
    const loaded = this.owner.take(found);
    if (loaded.length === 0) return;
    const news = loaded.filter(({ id }) => this.unread.every((data) => data.id !== id));
    const others = this.unread.filter(({ id }) => loaded.every((data) => data.id !== id));
    this.unread = [...others, ...loaded];
    if (news.length === 0) return;
    const names = [...new Set(news.map(({ module }) => `'${module}'`))].join(', ');
    this.log.warning(
      `The file has auxiliary data of these modules: ${names}. They are not part of ` +
        'respd, so their commands are missing, but nothing is lost: the data is preserved in ' +
        'each save.',
    );
  }

  /** Called when all keys have been flushed. */
  flushed(): void {
    if (this.unread.length === 0) return;
    this.unread = [];
    this.log.notice('The flush also removed the auxiliary data of unknown modules');
  }
}
