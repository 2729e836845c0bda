/**
 * A server without a folder has not loaded the RDB file or AOF of the working directory, so it must
 * not replace them. If a client makes it save there, it uses a substitute name until it stops.
 */
import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { nodeDisk } from '../persistence/disk.js';
import type { Log } from '../server/api/log.js';
import type { Config } from '../server/config/config.js';
import type { FileGuard } from '../server/config/host.js';

export class ForeignFiles implements FileGuard {
  /** The modification time of the RDB file that this server has written. */
  private savedMs = 0;
  private ownsAof = false;
  private isDirChosen = false;
  private readonly substitutes: string[] = [];

  constructor(
    private readonly config: Config,
    private readonly log: Log,
  ) {
    config.onChange(['dir'], () => {
      this.isDirChosen = true;
      return undefined;
    });
  }

  beforeWrite(directive: 'dbfilename' | 'appenddirname'): void {
    const { config } = this;
    const isAof = directive === 'appenddirname';
    if (this.isDirChosen || (isAof ? this.ownsAof : !config.isDefault(directive))) return;
    this.ownsAof ||= isAof;
    const { dir, [directive]: name } = config.values;
    if ([0, this.savedMs].includes(changedMs(join(dir, name)))) return;
    const substitute = `respd-${randomUUID()}-${name}`;
    config.force(directive, substitute);
    this.substitutes.push(join(dir, substitute));
    this.log.warning(`${name} was not loaded, so it is kept. Using ${substitute} until shutdown.`);
  }

  afterSave(): void {
    const { dbfilename, dir } = this.config.values;
    this.savedMs = changedMs(join(dir, dbfilename));
  }

  removeSubstitutes(): void {
    for (const path of this.substitutes) rmSync(path, { force: true, recursive: true });
  }
}

/** 0 if there is no such file. */
function changedMs(path: string): number {
  try {
    return nodeDisk.changedMs(path);
  } catch {
    // The write fails too, and reports why.
    return 0;
  }
}
