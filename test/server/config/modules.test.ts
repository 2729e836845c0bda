/** `loadmodule` lines: which modules are accepted, and how their arguments become directives. */
import { describe, expect, it } from 'vitest';
import { loadConfig } from '../../../src/server/config/file.js';
import { rewriteConfigText } from '../../../src/server/config/rewrite.js';
import { MemoryFiles, makeConfig } from './memory-files.js';

function load(text: string) {
  const config = makeConfig();
  const files = new MemoryFiles({ '/redis.conf': text });
  const { warnings } = loadConfig(config, files, { configFile: '/redis.conf' });
  return {
    config,
    values: config.values,
    warnings: warnings.filter((w) => w.startsWith('WARNING')),
  };
}

describe('loadmodule', () => {
  it("accepts Redis Stack's modules, and warns about those that respd lacks", () => {
    const { values, warnings } = load(`
      loadmodule /lib/rediscompat.so
      loadmodule /lib/redisearch.so MAXSEARCHRESULTS 10000 MAXAGGREGATERESULTS 10000
      loadmodule /lib/redistimeseries.so
      loadmodule /lib/rejson.so
      loadmodule /lib/redisbloom.so
      loadmodule /lib/redisgears.so v8-plugin-path /lib/libredisgears_v8_plugin.so`);
    expect(values['search-max-search-results']).toBe(10000);
    expect(warnings).toEqual([
      expect.stringContaining('rediscompat.so is not loaded'),
      expect.stringContaining('redisgears.so is not loaded'),
    ]);
  });

  it.each([
    [
      'redistimeseries.so RETENTION_POLICY 20000 duplicate_policy LAST',
      { 'ts-retention-policy': 20000, 'ts-duplicate-policy': 'last' },
    ],
    [
      'redistimeseries.so COMPACTION_POLICY max:1m:1h;min:10s:5d CHUNK_SIZE_BYTES 128',
      { 'ts-compaction-policy': 'max:1m:1h;min:10s:5d', 'ts-chunk-size-bytes': 128 },
    ],
    [
      'redistimeseries.so IGNORE_MAX_TIME_DIFF 5 IGNORE_MAX_VAL_DIFF 0.5',
      { 'ts-ignore-max-time-diff': 5, 'ts-ignore-max-val-diff': '0.5' },
    ],
    [
      'redistimeseries.so ENCODING UNCOMPRESSED # RETENTION_POLICY 5',
      { 'ts-encoding': 'uncompressed', 'ts-retention-policy': 0 },
    ],
    [
      'redisbloom.so ERROR_RATE 0.001 INITIAL_SIZE 400',
      { 'bf-error-rate': 0.001, 'bf-initial-size': 400 },
    ],
    [
      'redisbloom.so CF_MAX_EXPANSIONS 8 cf-bucket-size 4',
      { 'cf-max-expansions': 8, 'cf-bucket-size': 4 },
    ],
    [
      'module-oss.so TIMEOUT 0 ON_TIMEOUT FAIL',
      { 'search-timeout': 0, 'search-on-timeout': 'fail' },
    ],
    [
      'redisearch.Linux-x86_64.2.8.4.so MAXSEARCHRESULTS -1',
      { 'search-max-search-results': 2 ** 31 },
    ],
  ])('applies %s', (line, expected) => {
    const { values, warnings } = load(`loadmodule /lib/${line}`);
    expect(values).toMatchObject(expected);
    expect(warnings).toEqual([]);
  });

  it.each([
    [
      'redisearch.so NOGC WORKERS 4 MINPREFIX 1 OSS_GLOBAL_PASSWORD secret',
      'NOGC, WORKERS, OSS_GLOBAL_PASSWORD',
    ],
    ['libsearch.so --use-coordinator --reader-threads 4', '--use-coordinator, --reader-threads'],
    ['redistimeseries.so NUM_THREADS 3', 'NUM_THREADS'],
    ['rejson.so TIMEOUT 5', 'TIMEOUT'],
  ])('names the arguments without effect in %s', (line, names) => {
    expect(load(`loadmodule ${line}`).warnings).toEqual([
      `WARNING: These arguments of ${line.split(' ')[0]} have no effect: ${names}`,
    ]);
  });

  it.each([
    ['redistimeseries.so RETENTION_POLICY 1d', "'1d' of module argument RETENTION_POLICY"],
    ['redistimeseries.so DUPLICATE_POLICY', 'DUPLICATE_POLICY needs a value'],
    ['redisbloom.so ERROR_RATE 2', "'2' of module argument ERROR_RATE"],
    ['redisearch.so TIMEOUT 5 6', "'6' is not the name of an option"],
  ])('rejects %s', (line, reason) => {
    expect(() => load(`loadmodule ${line}`)).toThrow(reason);
  });

  const LINE = 'loadmodule redistimeseries.so RETENTION_POLICY 20000\n';

  it('lets the directive override an argument, in either order', () => {
    for (const text of [`ts-retention-policy 5\n${LINE}`, `${LINE}ts-retention-policy 5\n`])
      expect(load(text).values['ts-retention-policy']).toBe(5);
  });

  it('does not undo a CONFIG SET to the default after CONFIG REWRITE and a restart', () => {
    const { config } = load(LINE);
    config.set([['ts-retention-policy', '0']], { isLocal: true });
    expect(load(rewriteConfigText(LINE, config)).values['ts-retention-policy']).toBe(0);
  });
});
