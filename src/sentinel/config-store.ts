/**
 * Saves the Sentinel's config file (Redis: `sentinelFlushConfig`). Writes are asynchronous, because
 * blocking on a slow disk would trigger TILT in the middle of a failover. One write runs at a time,
 * and covers all save requests made before it started.
 */
import type { Disk } from '../formats/disk.js';
import { readSmallFile, replaceSmallFileLater } from '../formats/small-file.js';
import { LogThrottle } from '../platform/log-throttle.js';
import type { Acl } from '../server/acl/acl.js';
import type { Clock } from '../server/api/clock.js';
import type { Log } from '../server/api/log.js';
import type { Config } from '../server/config/config.js';
import { fileText } from '../server/config/config-lines.js';
import { bytesFromText } from '../server/config/config-text.js';
import { damageOf, rewriteConfigText } from '../server/config/rewrite.js';
import { quoteBytes } from '../text/quote.js';
import { systemErrorText } from '../text/system-error.js';
import { DIRECTIVE_NAMES, writeDirectives } from './directives.js';
import type { SentinelView } from './state/view.js';

export interface ConfigStoreParts {
  readonly acl: Acl;
  readonly clock: Clock;
  readonly config: Config;
  /** If undefined, the state is kept only in memory. */
  readonly configFile: string | undefined;
  readonly disk: Disk;
  readonly log: Log;
}

const RETRY_MS = 1000;

export class ConfigStore {
  private readonly waiting: ((isSaved: boolean) => void)[] = [];
  /** The chain of running and queued writes. */
  private writing: Promise<void> = Promise.resolve();
  /** Monotonic time at which to retry a failed write. */
  private retryMs = Number.POSITIVE_INFINITY;
  private readonly throttle = new LogThrottle();

  constructor(
    private readonly parts: ConfigStoreParts,
    private readonly view: SentinelView,
  ) {}

  save(done: (isSaved: boolean) => void): void {
    this.retryMs = Number.POSITIVE_INFINITY;
    if (this.waiting.push(done) > 1) return;
    this.writing = this.writing.then(async () => {
      const served = this.waiting.splice(0);
      const isSaved = await this.write();
      for (const tell of served) this.parts.clock.defer(() => tell(isSaved));
    });
  }

  retry(): void {
    if (this.parts.clock.monotonicNow() >= this.retryMs) this.save(() => {});
  }

  /** Resolves when all queued writes have finished. */
  finish(): Promise<void> {
    return this.writing;
  }

  private async write(): Promise<boolean> {
    const { configFile: path, disk, log } = this.parts;
    if (path === undefined) return true;
    try {
      const old = disk.isFile(path) ? fileText(readSmallFile(disk, path)) : '';
      const damage = damageOf(path, old);
      if (damage !== undefined) return this.failed(damage.reason);
      const how = await replaceSmallFileLater(disk, path, bytesFromText(this.rewritten(old)));
      if (how === 'in place') {
        this.warn(
          `${path} can't be replaced atomically, so a crash may corrupt it. Mount its directory, and make that writable.`,
        );
      }
      log.notice('Sentinel new configuration saved on disk');
      return true;
    } catch (error) {
      return this.failed(systemErrorText(error));
    }
  }

  private failed(why: string): false {
    this.retryMs = this.parts.clock.monotonicNow() + RETRY_MS;
    this.warn(
      `WARNING: Sentinel was not able to save the new configuration on disk!!!: ${why}. It cannot vote until the file is writable.`,
    );
    return false;
  }

  private warn(text: string): void {
    if (this.throttle.allows(text)) this.parts.log.warning(text);
  }

  private rewritten(old: string): string {
    const { acl, config } = this.parts;
    return rewriteConfigText(old, config, {
      isSentinel: true,
      ...acl.configuredLines(),
      addLines: (draft) => {
        for (const name of DIRECTIVE_NAMES) draft.markProcessed(`sentinel ${name}`);
        for (const { isNeeded, words } of writeDirectives(this.view)) {
          const [name, ...args] = words;
          const isBare = (word: string) => name !== 'announce-ip' && /^[!$-&(-[\]-~]+$/.test(word);
          const rest = args.map((word) =>
            isBare(word) ? word : quoteBytes(Buffer.from(word, 'latin1')),
          );
          draft.put(`sentinel ${name}`, `sentinel ${name} ${rest.join(' ')}`, isNeeded);
        }
      },
    });
  }
}
