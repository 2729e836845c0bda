/** INFO tls, threads, hotkeys and limits, which are listed by default only where they apply. */

import { machineMemory } from '../../server/config/machine-memory.js';
import { masterPassword } from '../../server/config/types/group.js';
import { mostClients } from '../../server/network/open-files.js';
import type { InfoSection } from './context.js';

export const tlsSection: InfoSection = {
  name: 'tls',
  title: 'TLS',
  shown: 'default',
  applies: ({ certificates }) => certificates() !== undefined,
  write(out, { certificates, clock }): void {
    for (const role of ['server', 'client', 'ca'] as const) {
      const { serial = 'none', atMs = 0 } = certificates()?.[role] ?? {};
      out.add(`tls_${role}_cert_serial`, serial);
      out.add(
        `tls_${role}_cert_expires_in_seconds`,
        Math.max(Math.floor((atMs - clock.now()) / 1000), 0),
      );
    }
  },
};

export const threadsSection: InfoSection = {
  name: 'threads',
  shown: 'default',
  applies: ({ config }) => config.follows.moreStatistics,
  write(out, { clients, stats }): void {
    const main = {
      reads: Math.max(stats.readsProcessed - stats.threaded('reads'), 0),
      writes: Math.max(stats.writesProcessed - stats.threaded('writes'), 0),
    };
    const threads = [main, ...stats.threads];
    const { byThread } = clients.totals.recent();
    for (const [i, { reads, writes }] of threads.entries())
      out.add(`io_thread_${i}`, `clients=${byThread[i] ?? 0},reads=${reads},writes=${writes}`);
  },
};

export const hotKeysSection: InfoSection = {
  name: 'hotkeys',
  shown: 'default',
  applies: ({ config }) => config.follows.hotKeysSection,
  write(out, { hotKeys }): void {
    if (hotKeys.report() !== undefined)
      out.add('hotkeys-tracking-active', Number(hotKeys.isActive));
  },
};

/** What the doctor needs, such as the limits besides `maxmemory`. It reads files, so it is shown only on request. */
export const limitsSection: InfoSection = {
  name: 'limits',
  shown: 'asked',
  write(out, { clock, config, copies, heap, pauses, replication, stats }): void {
    const { usableBytes } = machineMemory();
    out.add('usable_memory', Number.isFinite(usableBytes) ? usableBytes : 0);
    out.add('js_heap_full', heap.writeRefusal === undefined ? 0 : 1);
    out.add('clients_paused', pauses.has('client') ? 1 : 0);
    out.add('masterauth_set', masterPassword(config.values) ? 1 : 0);
    const most = mostClients();
    out.add('maxclients_limit', Number.isFinite(most) ? most : 0);
    for (const [kind, bytes] of Object.entries(copies.measure()))
      out.add(`copies_${kind}_bytes`, bytes);
    for (const [kind, bytes] of copies.measureSide()) out.add(`side_copy_${kind}_bytes`, bytes);
    for (const [name, events] of [
      ['dropped', stats.recentDrops],
      ['full_syncs', replication.counters.recentFullSyncs],
    ] as const)
      for (const { count, kind, secondsAgo } of events.ofLastDay(clock.monotonicNow()))
        out.add(`${name}_${kind}`, `last_day=${count},seconds_ago=${secondsAgo}`);
  },
};
