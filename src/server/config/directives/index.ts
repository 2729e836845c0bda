/**
 * The table of all directives, from which the rest of the configuration code is derived.
 *
 * The groups are the sections of redis.conf.example, in order. `DirectiveValues` is the type of
 * `config.values`, and `DirectiveOptions` is the type of createServer's options. Both are computed from the
 * declarations, so they cannot get out of date.
 */
import type { AnyDirective, NaturalOf, ValueOf } from '../directive.js';
import { clusterDirectives } from './cluster.js';
import { encodingDirectives } from './encoding.js';
import { generalDirectives } from './general.js';
import { defragDirectives, lazyFreeDirectives, memoryDirectives } from './memory.js';
import { networkDirectives } from './network.js';
import { observeDirectives, scriptingDirectives } from './observability.js';
import { appendOnlyDirectives, snapshotDirectives } from './persistence.js';
import { redis8Directives } from './redis-8.js';
import { replicationDirectives } from './replication.js';
import { searchDirectives } from './search.js';
import { securityDirectives } from './security.js';
import { sketchDirectives } from './sketches.js';
import { systemDirectives } from './system.js';
import { seriesDirectives } from './timeseries.js';
import { tlsDirectives } from './tls.js';

/** A section of redis.conf.example. */
export interface DirectiveGroup {
  readonly title: string;
  /** An introduction to the section. If present, it must also name the directives that have no effect. */
  readonly note?: string;
  readonly directives: Readonly<Record<string, AnyDirective>>;
}

export const DIRECTIVE_GROUPS: readonly DirectiveGroup[] = [
  { title: 'Network', directives: networkDirectives },
  { title: 'TLS', directives: tlsDirectives },
  { title: 'General', directives: generalDirectives },
  { title: 'RDB snapshots', directives: snapshotDirectives },
  { title: 'Append-only file (AOF)', directives: appendOnlyDirectives },
  { title: 'Replication', directives: replicationDirectives },
  { title: 'Security', directives: securityDirectives },
  { title: 'Memory and eviction', directives: memoryDirectives },
  { title: 'Lazy freeing', directives: lazyFreeDirectives },
  { title: 'Defragmentation', directives: defragDirectives },
  { title: 'Encodings and data types', directives: encodingDirectives },
  { title: 'Lua scripts', directives: scriptingDirectives },
  {
    title: 'Cluster',
    directives: clusterDirectives,
  },
  { title: 'Slow log, latency and keyspace notifications', directives: observeDirectives },
  { title: 'Bloom and cuckoo filters', directives: sketchDirectives },
  { title: 'Time series', directives: seriesDirectives },
  { title: 'Search', directives: searchDirectives },
  { title: 'Threads and operating system', directives: systemDirectives },
  { title: 'Directives of Redis 8 that have no effect', directives: redis8Directives },
];

export const DIRECTIVES = {
  ...networkDirectives,
  ...tlsDirectives,
  ...generalDirectives,
  ...snapshotDirectives,
  ...appendOnlyDirectives,
  ...replicationDirectives,
  ...securityDirectives,
  ...memoryDirectives,
  ...lazyFreeDirectives,
  ...defragDirectives,
  ...encodingDirectives,
  ...scriptingDirectives,
  ...clusterDirectives,
  ...observeDirectives,
  ...sketchDirectives,
  ...seriesDirectives,
  ...searchDirectives,
  ...systemDirectives,
  ...redis8Directives,
};

type Directives = typeof DIRECTIVES;
export type DirectiveName = keyof Directives;
/** The value of every directive, by primary name. */
export type DirectiveValues = { [Name in DirectiveName]: ValueOf<Directives[Name]> };
/**
 * The redis.conf directives as options of createServer, by primary name. A value is a string as in
 * redis.conf, or the matching JavaScript value: `maxmemory: '100mb'`, `appendonly: true`. The option `log`
 * takes the place of `logfile` and `log-format`.
 */
export type DirectiveOptions = {
  [Name in DirectiveName]?: NaturalOf<Directives[Name]> | undefined;
};

/** One of a directive's names: the primary name or an alias. */
export interface RegisteredName {
  readonly name: string;
  readonly primary: DirectiveName;
  readonly directive: AnyDirective;
  readonly isPrimary: boolean;
  /** Whether CONFIG GET lists this name for a glob pattern, whatever `redis-version` is. */
  readonly isListed: boolean;
  /** Otherwise, the first `redis-version` for which it does. */
  readonly listedSince?: string;
}

const REGISTERED: ReadonlyMap<string, RegisteredName> = new Map(
  Object.entries(DIRECTIVES).flatMap(([primary, directive]) =>
    namesOf(primary as DirectiveName, directive as AnyDirective).map(
      (registered): [string, RegisteredName] => [registered.name, registered],
    ),
  ),
);

/** Looks up a directive by its name or an alias, ignoring case. */
export function findDirective(name: string): RegisteredName | undefined {
  return REGISTERED.get(name.toLowerCase());
}

/** All names: each directive's primary name, followed by its aliases. */
export function registeredNames(): IterableIterator<RegisteredName> {
  return REGISTERED.values();
}

/** The directives that are accepted but have no effect. */
export const INERT_DIRECTIVES = (Object.keys(DIRECTIVES) as DirectiveName[]).filter(
  (name) => (DIRECTIVES[name] as AnyDirective).inert,
);

/** Whether the value of this directive must be redacted in CONFIG SET. */
export function isSensitive(name: string): boolean {
  return findDirective(name)?.directive.sensitive === true;
}

function namesOf(primary: DirectiveName, directive: AnyDirective): RegisteredName[] {
  const { hidden, since: listedSince } = directive;
  const isListed = hidden !== true && listedSince === undefined;
  const aliases = directive.alias === undefined ? [] : [directive.alias];
  return [
    { name: primary, primary, directive, isPrimary: true, isListed, listedSince },
    ...aliases.map((name) => ({
      name,
      primary,
      directive,
      isPrimary: false,
      isListed,
      listedSince,
    })),
    ...(directive.alsoRead ?? []).map((name) => ({
      name,
      primary,
      directive,
      isPrimary: false,
      isListed: false,
      listedSince: directive.alsoListedSince,
    })),
  ];
}
