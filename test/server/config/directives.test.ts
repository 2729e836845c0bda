import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { listFolder } from '../../../scripts/project-files.mjs';
import type { AnyDirective } from '../../../src/server/config/directive.js';
import {
  DIRECTIVE_GROUPS,
  DIRECTIVES,
  findDirective,
  isSensitive,
  registeredNames,
} from '../../../src/server/config/directives/index.js';
import { redis8Directives } from '../../../src/server/config/directives/redis-8.js';
import { HIDDEN, IMMUTABLE, PROTECTED, SHOWN } from './facts-7.2.6.js';
import { HOME, makeConfig } from './memory-files.js';

const SOURCE = fileURLToPath(new URL('../../../src', import.meta.url));
/** Directives that Redis 7.2 does not have, each with its reason. */
const OUR_OWN: Readonly<Record<string, string>> = {
  ...Object.fromEntries(Object.keys(redis8Directives).map((name) => [name, 'Redis 8.8 has it'])),
  'lua-enable-deprecated-api': 'of Redis 8.2',
  'slowlog-entry-max-argc': 'of Redis 8.8',
  'slowlog-entry-max-string-len': 'of Redis 8.8',
  'aof-load-corrupt-tail-max-size': 'of Redis 8.4',
  'key-memory-histograms': 'of Redis 8.6',
  'tls-auth-clients-user': 'of Redis 8.6',
  'tls-auto-reload-interval': 'of Valkey 9.1',
  unixsocketgroup: 'of Valkey 8',
  'import-mode': 'of Valkey 8.1',
  'http-port': 'metrics and a page to look at are beside Redis 7.2',
  'http-bind': 'where that port is',
  'http-hosts': 'who may call it by which name',
  'http-write': 'whether the page may change anything',
  'http-token': 'commands by HTTP, for serverless code',
  'http-token-user': 'the rights of that token',
  'requirepass-file': 'a secret from a file',
  'masterauth-file': 'a secret from a file',
  'http-token-file': 'a secret from a file',
  'tls-key-file-pass-file': 'a secret from a file',
  'tls-client-key-file-pass-file': 'a secret from a file',
  'redis-version': 'clients choose their commands by the version',
  'lua-compile-at-once': 'tests run scripts in both tiers',
  emulate: 'tests must not use what production lacks',
  'availability-zone': 'of Valkey 8',
  'hit-ratio-estimation': 'sizing a cache: Redis reports only the hits at its current size',
  'log-format': 'logs for machines: Redis 7.2 can only write its own lines',
  'hide-user-data-from-log': 'files of Valkey 8 have it, and it keeps a promise to users',
  'stream-idmp-duration': 'of Redis 8.6',
  'stream-idmp-maxsize': 'of Redis 8.6',
  'rdb-stream-backlen': 'Redis 7 and Redis 8.8 each read only their own form',
  'rdb-version-check': 'of Valkey 8.1',
  'tls-groups': 'of Redis 8.12',
  'aof-checksum': 'Redis loads an AOF with a flipped bit',
  'rdb-repair-streams': 'loads a file whose consumer group an earlier release tore',
  'rdb-version': 'files for an older server, which Redis 7.2 can only write in its own version',
  backupdirname: 'of Redis 8.10',
  'backup-sealed-ttl': 'of Redis 8.10',
  'replica-refuse-empty-master': 'a master that has lost its data takes those of its replicas, too',
  'synchronous-group': 'a failover loses acknowledged writes',
  'synchronous-members': 'automatic failover needs Sentinels',
  'synchronous-port': 'a client with a plain URL stays with a former master',
  'synchronous-failover-timeout': 'how long those members wait for their master',
  'synchronous-timeout': 'how long a client waits for that group',
  'keep-previous-files': 'a flush or a full sync destroys the last good files',
  'value-compression': 'more keys in the same memory',
  'value-compression-idle-time': 'belongs to value-compression',
  'value-compression-cpu': 'belongs to value-compression',
  'value-compression-dictionary': 'belongs to value-compression',
  'value-compression-force': 'belongs to value-compression',
  'json-auto-create-deep-paths': 'Redis 8.12 has it',
  'test-reset-keeps-loaded-data': 'for the test helpers',
  'test-ascending-stream-ids': 'for the test helpers',
  'test-reset-rewinds-clock': 'for the test helpers',
  'json-replay-dialect': 'not every AOF says which server wrote it',
  'json-max-write-steps': 'a path that explodes must not stop the server',
  'cluster-announce-client-ipv4': 'Valkey 9 has it',
  'cluster-announce-client-ipv6': 'Valkey 9 has it',
  'cluster-announce-client-port': 'Valkey 9 has it',
  'cluster-announce-client-tls-port': 'Valkey 9 has it',
  'cluster-databases': 'Valkey 9 has it',
  'cluster-manual-failover-timeout': 'Valkey 9 has it',
  'cluster-compatibility-sample-ratio': 'Redis 8 has it',
  'lazyexpire-nested-arbitrary-keys': 'Redis 8 has it',
  'cluster-one-host': 'a cluster on a laptop has clients that come by several addresses',
  'cluster-query-partial-results':
    'a query across shards fails by default if one of them is missing',
  'cluster-query-scope': 'for programs that query each master themselves',
  'cluster-query-timeout': 'a query across shards needs a deadline',
  'bf-error-rate': 'Redis 8 has it',
  'bf-initial-size': 'Redis 8 has it',
  'bf-expansion-factor': 'Redis 8 has it',
  'cf-bucket-size': 'Redis 8 has it',
  'cf-initial-size': 'Redis 8 has it',
  'cf-max-iterations': 'Redis 8 has it',
  'cf-expansion-factor': 'Redis 8 has it',
  'cf-max-expansions': 'Redis 8 has it',
  'ts-retention-policy': 'time series, as in Redis 8',
  'ts-duplicate-policy': 'time series, as in Redis 8',
  'ts-encoding': 'time series, as in Redis 8',
  'ts-chunk-size-bytes': 'time series, as in Redis 8',
  'ts-ignore-max-time-diff': 'time series, as in Redis 8',
  'ts-ignore-max-val-diff': 'time series, as in Redis 8',
  'ts-compaction-policy': 'time series, as in Redis 8',
  'ts-num-threads': 'time series, as in Redis 8',
  'vset-force-single-threaded-execution': 'vector sets, as in Redis 8',
  'cluster-bus-port-protected-mode': 'of Redis 8.10',
  'cluster-slot-stats-enabled': 'of Redis 8.2 and Valkey 8',
  'commandlog-request-larger-than': 'of Valkey 8.1',
  'commandlog-large-request-max-len': 'of Valkey 8.1',
  'commandlog-reply-larger-than': 'of Valkey 8.1',
  'commandlog-large-reply-max-len': 'of Valkey 8.1',
  'search-timeout': 'search, as in Redis 8',
  'search-on-timeout': 'search, as in Redis 8',
  'search-default-dialect': 'search, as in Redis 8',
  'search-approximate-ranges': 'vector ranges were exact in earlier releases',
  'search-min-prefix': 'search, as in Redis 8',
  'search-max-prefix-expansions': 'search, as in Redis 8',
  'search-max-search-results': 'search, as in Redis 8',
  'search-max-aggregate-results': 'search, as in Redis 8',
  'search-default-scorer': 'search, as in Redis 8',
  'search-bm25std-tanh-factor': 'search, as in Redis 8',
  'search-cursor-max-idle': 'search, as in Redis 8',
  'search-index-cursor-limit': 'search, as in Redis 8',
  'search-min-stem-len': 'search, as in Redis 8',
  'search-multi-text-slop': 'search, as in Redis 8',
  'search-workers': 'search, as in Redis 8',
  'search-min-operation-workers': 'search, as in Redis 8',
  'search-bg-index-sleep-gap': 'search, as in Redis 8',
  'search-max-doctablesize': 'search, as in Redis 8',
  'search-union-iterator-heap': 'search, as in Redis 8',
  'search-tiered-hnsw-buffer-limit': 'search, as in Redis 8',
  'search-vss-max-resize': 'search, as in Redis 8',
  'search-gc-scan-size': 'search, as in Redis 8',
  'search-fork-gc-run-interval': 'search, as in Redis 8',
  'search-fork-gc-retry-interval': 'search, as in Redis 8',
  'search-fork-gc-clean-threshold': 'search, as in Redis 8',
  'search-no-gc': 'search, as in Redis 8',
};
/** Where respd's defaults are not Redis's, by name, with the reason. There is none so far. */
const OTHER_DEFAULTS: Readonly<Record<string, string>> = {};

const all = Object.entries(DIRECTIVES) as [string, AnyDirective][];

function namesWith(has: (directive: AnyDirective) => unknown): string[] {
  return [...registeredNames()]
    .filter(({ directive, isListed }) => isListed && has(directive))
    .filter(({ primary }) => !(primary in OUR_OWN))
    .map(({ name }) => name)
    .sort();
}

/** The text of all files in a folder that may read directives. */
function readersIn(folder: string): string {
  return listFolder(folder, { recursive: true })
    .filter((path) => path.endsWith('.ts') && !/directives-|hints|config-advice/.test(path))
    .map((path) => readFileSync(join(folder, path), 'utf8'))
    .join('\n');
}

describe('the directives', () => {
  it('are those that CONFIG GET * of Redis 7.2.6 shows, with the same defaults', () => {
    const expected = { ...SHOWN, ...OTHER_DEFAULTS, dir: HOME };
    const config = makeConfig();
    config.load('redis-version', ['7.2.6']);
    const shown = config.get(['*']).filter(([name]) => !(name in OUR_OWN));
    expect(Object.fromEntries(shown)).toEqual(expected);
  });

  it('beyond those of Redis are listed here, and exist', () => {
    const redis = new Set([...Object.keys(SHOWN), ...Object.keys(HIDDEN)]);
    const names = Object.keys(DIRECTIVES).filter((name) => !redis.has(name));
    expect(names.sort()).toEqual(Object.keys(OUR_OWN).sort());
  });

  it('include the hidden ones, which answer to their exact name only', () => {
    const config = makeConfig();
    expect(Object.fromEntries(config.get(Object.keys(HIDDEN)))).toEqual(HIDDEN);
    for (const name of Object.keys(HIDDEN)) expect(config.get([`${name}*`])).toEqual([]);
  });

  it('are immutable where Redis says so, and only there', () => {
    expect(namesWith((directive) => directive.immutable)).toEqual(IMMUTABLE);
  });

  // Tools restore a configuration by writing it back, and skip only the names that Redis refuses.
  it('add nothing to CONFIG GET * that CONFIG SET refuses', () => {
    const refused = makeConfig()
      .get(['*'])
      .filter(([name]) => name in OUR_OWN && DIRECTIVES[name].immutable);
    expect(refused).toEqual([]);
  });

  it('are protected where Redis says so, and only there', () => {
    expect(namesWith((directive) => directive.protected)).toEqual(PROTECTED);
  });

  it('mark passwords as secret, by any of their names', () => {
    expect(namesWith((directive) => directive.sensitive)).toEqual([
      'masterauth',
      'masteruser',
      'requirepass',
      'tls-client-key-file-pass',
      'tls-key-file-pass',
    ]);
    expect(isSensitive('RequirePass')).toBe(true);
    expect(isSensitive('port')).toBe(false);
    expect(isSensitive('nothing')).toBe(false);
  });

  it('are refused while loading where Redis says so', () => {
    expect(namesWith((directive) => directive.denyWhileLoading)).toEqual([
      'appendonly',
      'dir',
      'repl-diskless-load',
    ]);
  });

  it('are not marked as inert if replication reads them', () => {
    const sources = readersIn(join(SOURCE, 'replication'));
    const read = all.filter(([name]) => sources.includes(`['${name}']`));
    expect(read.filter(([, { inert }]) => inert).map(([name]) => name)).toEqual([]);
  });

  it('are marked as inert if nothing reads them', () => {
    const sources = readersIn(SOURCE);
    const unread = all.filter(([name]) => name.includes('-') && !sources.includes(`'${name}'`));
    expect(unread.filter(([, { inert }]) => !inert).map(([name]) => name)).toEqual([]);
  });

  it('belong to exactly one group each', () => {
    const grouped = DIRECTIVE_GROUPS.flatMap(({ directives }) => Object.keys(directives));
    expect(grouped).toEqual(Object.keys(DIRECTIVES));
    expect(new Set(grouped).size).toBe(grouped.length);
  });

  it.each(all)('%s has a description that is a sentence', (_name, directive) => {
    expect(directive.about).toMatch(/^[A-Z"].*\.$/s);
    expect(directive.note ?? 'A note.').toMatch(/^[A-Za-z].*\.$/s);
  });

  it.each(all)(
    '%s accepts its own default, which CONFIG REWRITE omits unless Redis always writes it',
    (name, directive) => {
      const config = makeConfig();
      const before = config.textOf(name as keyof typeof DIRECTIVES);
      if (name === 'replicaof') return;
      const words = directive.kind.takesMany && before !== '' ? before.split(' ') : [before];
      expect(config.load(name, words)).toBeUndefined();
      expect(config.textOf(name as keyof typeof DIRECTIVES)).toBe(before);
      // A `redis-version` that is set has an effect, whatever its value.
      const alwaysWritten = ['dir', 'save', 'latency-tracking-info-percentiles', 'redis-version'];
      const needed = config.rewriteLines(name as keyof typeof DIRECTIVES).some((l) => l.isNeeded);
      expect(needed).toBe(alwaysWritten.includes(name));
    },
  );

  it('are found by name, alias and old spelling, ignoring case', () => {
    expect(findDirective('MaxMemory')?.primary).toBe('maxmemory');
    expect(findDirective('slave-priority')?.primary).toBe('replica-priority');
    expect(findDirective('active-defrag-enabled')?.primary).toBe('activedefrag');
    expect(findDirective('constructor')).toBeUndefined();
  });
});
