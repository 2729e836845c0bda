/**
 * A server that does not save must not replace its fixture. One that loads no files must not replace those of the
 * working directory either. If a client makes it write there, it uses temporary names in the same directory.
 * Beside a fixture an AOF gets one too, because a later start would prefer that AOF.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { nodeDisk } from '../formats/disk.js';
import type { Config } from '../server/config/config.js';
import type { FileGuard } from '../server/config/host.js';

type Directive = Parameters<FileGuard['beforeWrite']>[0];

export class ForeignFiles implements FileGuard {
  private config: Config = undefined!;
  /** As configured at the first start. A client that sets another path has chosen it. */
  private paths: Record<Directive, string> = undefined!;
  /** The time of the RDB file that this server has written. */
  private savedMs = 0;
  private ownsAof = false;
  private readonly id = randomUUID();
  private readonly temporary = new Map<Directive, string>();

  /** @param onDiverted is called when a write first goes to a temporary file */
  constructor(
    readonly hasFixture: boolean,
    private readonly onDiverted: (kept: string, temporary: string) => void,
  ) {}

  /** Called after each start, once the files are loaded. */
  guard(config: Config): void {
    this.config = config;
    this.paths ??= {
      dbfilename: this.pathOf('dbfilename'),
      appenddirname: this.pathOf('appenddirname'),
    };
    config.fileGuard = this;
  }

  /** The options with which a restart loads the temporary RDB file, if there is one. */
  get restartOptions(): { dbfilename?: string } {
    const path = this.temporary.get('dbfilename') ?? '';
    return existsSync(path) ? { dbfilename: basename(path) } : {};
  }

  beforeWrite(directive: Directive): void {
    const { config, paths, temporary } = this;
    const isAof = directive === 'appenddirname';
    if (this.pathOf(directive) !== paths[directive] || (isAof && this.ownsAof)) return;
    const kept = paths[this.hasFixture ? 'dbfilename' : directive];
    if (!this.hasFixture && [0, this.savedMs].includes(changedMs(kept))) {
      this.ownsAof ||= isAof;
      return;
    }
    config.force(directive, `respd-${this.id}-${config.values[directive]}`);
    if (temporary.size === 0) {
      process.on('exit', this.forgetAll);
      this.onDiverted(kept, config.values[directive]);
    }
    temporary.set(directive, this.pathOf(directive));
  }

  afterSave(): void {
    this.savedMs = changedMs(this.pathOf('dbfilename'));
  }

  /** Deletes a temporary file or directory. */
  forget(directive: Directive): void {
    const path = this.temporary.get(directive);
    if (path !== undefined) rmSync(path, { force: true, recursive: true });
  }

  readonly forgetAll = (): void => {
    for (const directive of this.temporary.keys()) this.forget(directive);
    this.temporary.clear();
    process.off('exit', this.forgetAll);
  };

  private pathOf(directive: Directive): string {
    const { values } = this.config;
    return join(values.dir, values[directive]);
  }
}

/** 0 if there is no such file, or it cannot be examined. A write then fails too, and reports why. */
function changedMs(path: string): number {
  return existsSync(path) ? nodeDisk.changedMs(path) : 0;
}
