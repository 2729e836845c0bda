/** INFO tls, threads and hotkeys, which are listed by default only where they apply. */
import { isAtLeast, isRedis8 } from '../../platform/version.js';
import type { InfoLine, InfoSection } from './context.js';

export const tlsSection: InfoSection = {
  name: 'tls',
  title: 'TLS',
  shown: 'default',
  applies: ({ certificates }) => certificates() !== undefined,
  *lines({ certificates, clock }): Generator<InfoLine> {
    for (const role of ['server', 'client', 'ca'] as const) {
      const { serial = 'none', atMs = 0 } = certificates()?.[role] ?? {};
      yield [`tls_${role}_cert_serial`, serial];
      yield [
        `tls_${role}_cert_expires_in_seconds`,
        Math.max(Math.floor((atMs - clock.now()) / 1000), 0),
      ];
    }
  },
};

export const threadsSection: InfoSection = {
  name: 'threads',
  shown: 'default',
  applies: ({ config }) => isRedis8(config.values['redis-version']),
  *lines({ clients, stats }): Generator<InfoLine> {
    const main = {
      reads: Math.max(stats.readsProcessed - stats.threaded('reads'), 0),
      writes: Math.max(stats.writesProcessed - stats.threaded('writes'), 0),
    };
    const threads = [main, ...stats.threads];
    const counts = threads.map(() => 0);
    for (const { ioThread } of clients.all()) counts[ioThread]!++;
    for (const [i, { reads, writes }] of threads.entries())
      yield [`io_thread_${i}`, `clients=${counts[i]},reads=${reads},writes=${writes}`];
  },
};

export const hotKeysSection: InfoSection = {
  name: 'hotkeys',
  shown: 'default',
  applies: ({ config }) => isAtLeast(config.values['redis-version'], '8.6'),
  *lines({ hotKeys }): Generator<InfoLine> {
    if (hotKeys.report() !== undefined) yield ['hotkeys-tracking-active', Number(hotKeys.isActive)];
  },
};
