/** All forms of a server read directives alike, and differ only as FORM_DEFAULTS says. */
import { realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { createServer } from '../../src/index.js';
import { FORM_DEFAULTS } from '../../src/library/form-defaults.js';
import { DIRECTIVES } from '../../src/server/config/directives/index.js';
import { makeConfig } from '../server/config/memory-files.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { setDirective } from '../support/set-directive.js';
import { launch } from './launch.js';

const opened = new Opened();
const NAMES = Object.keys(DIRECTIVES);
const { cluster, diskless, local, node, shared, storedCluster, testControls } = FORM_DEFAULTS;
const CLUSTER_MODE = { 'cluster-enabled': true, databases: 1 };

const FORMS = {
  respd: { args: [], ready: /Ready to accept/, defaults: {}, withDir: {} },
  run: {
    args: ['run'],
    command: ['--', 'sh', '-c', 'echo started; exec cat'],
    ready: /started/,
    defaults: { ...local, ...diskless },
    withDir: { ...local, ...shared },
  },
  'test-controls': {
    args: ['--test-controls'],
    ready: /respd: Ready/,
    defaults: { ...local, ...diskless, ...testControls },
    withDir: { ...local, ...shared, ...testControls },
  },
  cluster: {
    args: ['cluster', '--masters', '1'],
    ready: /cluster is ready/,
    defaults: { ...local, ...node, ...cluster, ...CLUSTER_MODE },
    withDir: { ...local, ...node, ...cluster, ...storedCluster, ...CLUSTER_MODE },
  },
  createServer: { defaults: { ...local, ...diskless }, withDir: local },
};

/** These are sent with their defaults, because another value needs a peer, a file or privileges. */
const KEPT =
  /port$|(pass|auth|token)-file$|^(daemonize|supervised|pidfile|syslog-enabled|oom-score-adj|logfile|aclfile|unixsocket(group)?|cluster-(enabled|databases)|tls-(cluster|replication)|io-threads|locale-collate|synchronous-(group|members))$/;
/** `respd cluster` rejects these, since its nodes cannot share them. */
const NOT_FOR_CLUSTER =
  /^(daemonize|unixsocket|pidfile|tls-.*|cluster-(enabled|port|config-file|announce-.*port|bus-port-protected-mode))$/;
const VALUES = {
  bind: '127.0.0.1 -::1',
  'client-output-buffer-limit': 'pubsub 1mb 1kb 5',
  'latency-tracking-info-percentiles': '1 99.5',
  loglevel: 'verbose',
  maxclients: '100',
  maxmemory: '1gb',
  'maxmemory-clients': '10%',
  'oom-score-adj-values': '1 2 3',
  'redis-version': '8.8.0',
  emulate: 'redis 8.8.0 json',
  replicaof: 'no one',
  requirepass: 'a "b" #é',
  save: '900 1 30 5',
  'ts-compaction-policy': 'max:1m:1h',
  unixsocketperm: '770',
};

/** A valid value, which is not the default unless the directive is KEPT. */
function testValue(name: string): string {
  const config = makeConfig();
  const usual = config.textOf(name);
  if (name in VALUES || KEPT.test(name)) return VALUES[name] ?? usual;
  if (/-(ip|ipv4|addr|bind)$/.test(name)) return '127.0.0.1';
  const numbers = /^[-\d]/.test(usual) ? [+usual + 1, usual - 1, 2 * usual, 1024] : [];
  const words = DIRECTIVES[name].kind.title.split(/ \| | or /);
  const candidates = [...numbers.map(String), name, ...words, 'yes', 'K', '::1'];
  const value = candidates.find((text) => text !== usual && config.accepts(name, [text]));
  if (value === undefined) throw new Error(`Add ${name} to VALUES.`);
  return value;
}

async function start(form: string, options) {
  const { args, command = [], ready } = FORMS[form];
  let stop: () => Promise<unknown>;
  if (args === undefined) {
    const server = opened.keep(await createServer(options));
    stop = () => server.close();
  } else {
    const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value].flat());
    const program = launch(opened.folder(), [...args, ...words.map(String), ...command]);
    await program.awaitOutput(ready);
    stop = program.stop;
  }
  const url = `redis://127.0.0.1:${options.port}`;
  const redis = opened.redis({ url }, { password: options.requirepass });
  return { redis, close: () => redis.quit().then(stop) };
}

async function expectConfig(redis, options) {
  const config = makeConfig();
  for (const [name, value] of Object.entries(options))
    if (name !== 'dir') setDirective(config, name, value);
  const names = NAMES.filter((name) => name !== 'dir');
  const reply = await redis.config('GET', ...names);
  const found = reply.flatMap((name, i) => (i % 2 === 0 ? [[name, reply[i + 1]]] : []));
  expect(Object.fromEntries(found)).toEqual(Object.fromEntries(config.get(names)));
  if (options.dir === undefined) return;
  expect((await redis.config('GET', 'dir'))[1]).toContain(realpathSync(options.dir));
}

/** The program lowers the default of `maxclients` to the limit of open files. */
const base = async () => ({ port: await freePort(), maxclients: 100 });

describe.each(Object.keys(FORMS))('%s', (form) => {
  const { defaults, withDir } = FORMS[form];

  test('has the defaults of the table', async () => {
    const options = await base();
    const { close, redis } = await start(form, options);
    await expectConfig(redis, { ...defaults, ...options });
    await close();
  });

  test('takes every directive', async () => {
    const names = NAMES.filter((name) => !(form === 'cluster' && NOT_FOR_CLUSTER.test(name)));
    const values = names.map((name) => [name, name === 'dir' ? opened.folder() : testValue(name)]);
    const options = { ...Object.fromEntries(values), ...(await base()) };
    const { close, redis } = await start(form, options);
    const forced = form === 'cluster' ? CLUSTER_MODE : { logfile: withDir.logfile };
    // A cluster leaves some directives unset, which `emulate` hides from all but the web UI.
    if (form === 'cluster') await redis.client('SETINFO', 'LIB-NAME', 'respd-web');
    await expectConfig(redis, { ...options, ...forced });
    await close();
  });

  test('with a folder, keeps a key across a restart, or is refused', async () => {
    const options = { ...(await base()), dir: opened.folder() };
    if (form === 'createServer') return expect(start(form, options)).rejects.toThrow('appendonly');
    const counts = [];
    for (let run = 0; run < 2; run++) {
      const { close, redis } = await start(form, options);
      await expectConfig(redis, { ...withDir, ...options });
      counts.push(await redis.incr('n'));
      await close();
    }
    expect(counts).toEqual([1, 2]);
  });

  if (form === 'createServer') return;
  test('takes include, rename-command, loadmodule and user', async () => {
    const include = join(opened.folder(), 'more.conf');
    writeFileSync(include, 'hz 7\nuser ann on ">a b" +@all\n');
    const loadmodule = ['redisearch.so', 'TIMEOUT', '77'];
    const options = { ...(await base()), include, loadmodule, 'rename-command': ['KEYS', ''] };
    const { close, redis } = await start(form, options);
    await redis.auth('ann', 'a b');
    expect(await redis.config('GET', 'hz', 'search-timeout')).toEqual([
      'hz',
      '7',
      'search-timeout',
      '77',
    ]);
    await expect(redis.keys('*')).rejects.toThrow('unknown command');
    await close();
  });
});
