/**
 * Tells the operator when the loaded data comes from a newer Redis than the one that respd reports.
 * Clients choose their commands by that version, and some silently skip what they take to be missing.
 */
import { isAtLeast } from '../../platform/version.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { checkVersion } from '../../server/config/value-checks.js';

export class NewerRedisNotice {
  private isLogged = false;

  constructor(
    private readonly config: Config,
    private readonly log: Log,
  ) {}

  /** @param version that of the Redis which wrote a snapshot */
  loaded(version: string): void {
    const { redisVersion, values } = this.config;
    // `emulate` overrides the directive.
    if (this.isLogged || values.emulate !== null || checkVersion(version) !== undefined) return;
    const series = version.slice(0, version.lastIndexOf('.'));
    if (isAtLeast(redisVersion, series)) return;
    this.isLogged = true;
    this.log.notice(
      `The data comes from Redis ${version}, but respd reports version ${redisVersion}. Some clients then ` +
        `silently skip newer commands. Start respd with 'redis-version ${version}' to avoid that.`,
    );
  }
}
