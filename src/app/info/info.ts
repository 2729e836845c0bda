/**
 * INFO: renders the requested sections.
 *
 *     # Server
 *     redis_version:8.8.0
 *     …
 *                                  (an empty line between sections)
 *     # Clients
 *     …
 *
 * Every line ends with CRLF, including the last, because clients search for it after a field's
 * value.
 */

import type { InfoApi } from '../../server/api/server.js';
import { clientsSection } from './clients-section.js';
import { commandStatsSection, errorStatsSection, latencyStatsSection } from './command-sections.js';
import type { InfoContext, InfoSection } from './context.js';
import { cpuSection } from './cpu-section.js';
import { keyspaceSection, modulesSection } from './keyspace-section.js';
import { memorySection } from './memory-section.js';
import { hotKeysSection, limitsSection, threadsSection, tlsSection } from './optional-sections.js';
import { persistenceSection } from './persistence-section.js';
import { clusterSection, replicationSection } from './replication-section.js';
import { SectionText } from './section-text.js';
import { sentinelSection } from './sentinel-section.js';
import { serverSection } from './server-section.js';
import { debugSection, statsSection } from './stats-section.js';

/** In the order in which INFO shows them, whatever the order of its arguments. */
const SECTIONS: readonly InfoSection[] = [
  serverSection,
  tlsSection,
  clientsSection,
  memorySection,
  persistenceSection,
  threadsSection,
  statsSection,
  replicationSection,
  cpuSection,
  hotKeysSection,
  modulesSection,
  commandStatsSection,
  errorStatsSection,
  latencyStatsSection,
  clusterSection,
  keyspaceSection,
  debugSection,
  limitsSection,
];

const OF_SENTINEL = [
  serverSection,
  tlsSection,
  clientsSection,
  statsSection,
  cpuSection,
  sentinelSection,
];

export class Info implements InfoApi {
  private readonly texts = new Map<InfoSection, SectionText>();

  constructor(private readonly context: InfoContext) {}

  render(sections: readonly string[]): string {
    return chosen(this.context, sections)
      .map((section) => this.text(section))
      .join('\r\n');
  }

  private text(section: InfoSection): string {
    const text = this.texts.getOrInsertComputed(section, () => new SectionText(section));
    return text.render(this.context);
  }
}

/**
 * The sections that the arguments name, ignoring case; the default sections if there are no
 * arguments.
 */
function chosen(context: InfoContext, words: readonly string[]): InfoSection[] {
  const asked = new Set(words.map((word) => word.toLowerCase()));
  const defaults = words.length === 0 || asked.has('default');
  const all = asked.has('all') || asked.has('everything');
  return (context.mode === 'sentinel' ? OF_SENTINEL : SECTIONS).filter(
    ({ name, aliases, applies, shown }) =>
      asked.has(name) ||
      aliases?.some((alias) => asked.has(alias)) ||
      ((all ? shown !== 'asked' : defaults && shown === 'default') && (applies?.(context) ?? true)),
  );
}
