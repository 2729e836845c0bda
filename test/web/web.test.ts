import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterEach, describe, expect, it } from 'vitest';
import { createServer, type RespdServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { EXPORTER_NAMES } from './exporter-names.js';
import { ask, type Json, type Request, Visitor } from './visitor.js';

const opened = new Opened();
let server: RespdServer;
let redis: Redis;

async function serve(options: Record<string, unknown> = {}): Promise<void> {
  server = await createServer({ 'http-port': await freePort(), ...options });
  redis = new Redis({
    port: server.port,
    password: options['requirepass'] as string | undefined,
    retryStrategy: null,
  });
}

afterEach(async () => {
  redis.disconnect();
  await server.close();
});

const get = (path: string, request?: Partial<Request>) => ask(server.httpPort, path, request);

describe('/health', () => {
  it('returns 200 while the server is healthy', async () => {
    await serve();
    expect(await get('/health')).toMatchObject({ status: 200, text: '{"status":"ok"}' });
  });
});

describe('/metrics', () => {
  it("exposes INFO under redis_exporter's metric names", async () => {
    await serve({ 'slowlog-log-slower-than': -1 }); // on a busy machine any command may be slow
    await redis.set('a', '1');
    await redis.set('b', '2', 'EX', 100);
    await redis.get('nothing');
    const { status, headers, text } = await get('/metrics');
    expect(status).toBe(200);
    expect(headers['content-type']).toContain('text/plain; version=0.0.4');
    const value = (name: string) => new RegExp(`^${name} (.*)$`, 'm').exec(text)?.[1];
    expect(value('redis_up')).toBe('1');
    expect(value('redis_keyspace_misses_total')).toBe('1');
    expect(value('redis_db_keys\\{db="db0"\\}')).toBe('2');
    expect(value('redis_db_keys\\{db="db15"\\}')).toBe('0');
    expect(value('redis_db_keys_expiring\\{db="db0"\\}')).toBe('1');
    expect(value('redis_commands_total\\{cmd="set"\\}')).toBe('2');
    expect(value('redis_memory_max_bytes')).toBe('0');
    expect(value('redis_slowlog_length')).toBe('0');
    expect(text).toMatch(/^# TYPE redis_commands_total counter$/m);
    expect(text).toMatch(/^redis_latency_percentiles_usec\{cmd="set",quantile="99"\} /m);
    expect(text).not.toContain('NaN');
  });

  it('asks for a password where the default user has one', async () => {
    await serve({ requirepass: 'secret' });
    const refused = await get('/metrics');
    expect(refused.status).toBe(401);
    expect(refused.headers['www-authenticate']).toContain('Basic');
    const basic = (text: string) => ({
      authorization: `Basic ${Buffer.from(text).toString('base64')}`,
    });
    expect((await get('/metrics', { headers: basic('default:wrong') })).status).toBe(401);
    expect((await get('/metrics', { headers: basic('default:secret') })).status).toBe(200);
  });

  it('obeys ACL', async () => {
    await serve();
    await redis.call('ACL', 'SETUSER', 'prom', 'on', '>pw', '+info');
    await redis.call('ACL', 'SETUSER', 'other', 'on', '>pw', '+get');
    const as = (user: string) => ({
      headers: { authorization: `Basic ${Buffer.from(`${user}:pw`).toString('base64')}` },
    });
    const { status, text } = await get('/metrics', as('prom'));
    expect(status).toBe(200);
    expect(text).toContain('redis_connected_clients');
    expect(text).not.toContain('redis_config_');
    expect((await get('/metrics', as('other'))).status).toBe(403);
  });

  it('leaves no connection behind', async () => {
    await serve();
    await get('/metrics');
    expect((await redis.client('LIST')) as string).not.toContain('respd-web');
  });
});

describe("the web UI's API", () => {
  it('shows keys of all types with their values, byte for byte', async () => {
    await serve();
    const visitor = new Visitor(server.httpPort);
    await redis.select(3);
    await redis.set('text', 'grüße');
    await redis.set(Buffer.from([0xff, 0]), Buffer.from([0xfe]));
    await redis.rpush('list', 'a', 'b');
    await redis.hset('hash', 'f', 'v');
    await redis.sadd('set', 'm');
    await redis.zadd('zset', 1.5, 'm');
    await redis.xadd('stream', '1-1', 'f', 'v');
    const { json } = await visitor.ask('keys?db=3&match=*');
    expect(json.cursor).toBe('0');
    const found = new Map<unknown, Json>(
      json.keys.map((key: Json) => [key.name.hex ?? key.name, key]),
    );
    expect([...found.keys()].sort()).toEqual(
      ['ff00', 'hash', 'list', 'set', 'stream', 'text', 'zset'].sort(),
    );
    const facts = async (name: string) =>
      (await visitor.ask(`key-facts?db=3&key=${found.get(name).key}`)).json;
    expect(await facts('text')).toMatchObject({ type: 'string', length: 7 });
    expect(await facts('ff00')).toMatchObject({ name: { hex: 'ff00' }, length: 1 });
    expect(await facts('hash')).toMatchObject({ length: 1, encoding: 'listpack' });
  });

  it('samples keys with their size', async () => {
    await serve();
    await redis.set('big', 'x'.repeat(10000));
    const { json } = await new Visitor(server.httpPort).ask('sample?db=0');
    expect(json.keys).toMatchObject([{ name: 'big', type: 'string', frequency: null }]);
    expect(json.keys[0].bytes).toBeGreaterThan(10000);
  });

  it('returns the overview, clients and slow log', async () => {
    await serve({ 'slowlog-log-slower-than': 0 });
    const visitor = new Visitor(server.httpPort);
    await redis.set('key', 'value');
    const { json: overview } = await visitor.ask('overview');
    expect(overview.info.server.redis_version).toBe('8.8.0');
    const { json: clients } = await visitor.ask('clients');
    expect(clients.map((client: Json) => client['lib-name'])).toContain('respd-web');
    const { json: slow } = await visitor.ask('cluster-slowlog');
    expect(slow.entries.map((entry: Json) => entry.command.join(' '))).toContain('set key value');
  });

  it('answers 304 for a static file with a matching ETag', async () => {
    await serve();
    const first = await get('/style.css');
    expect(first.status).toBe(200);
    const tag = String(first.headers['etag']);
    const again = await get('/style.css', { headers: { 'If-None-Match': tag } });
    expect([again.status, again.text]).toEqual([304, '']);
    const other = await get('/app.js', { headers: { 'If-None-Match': tag } });
    expect(other.status).toBe(200);
  });

  it('does not reset the idle time of the keys that it shows', async () => {
    await serve({ clock: 'manual' });
    await redis.set('key', 'value');
    server.advance(10_000);
    await new Visitor(server.httpPort).ask(
      `key-facts?key=${Buffer.from('key').toString('base64url')}`,
    );
    expect(await redis.object('IDLETIME', 'key')).toBe(10);
  });

  it('does not reset idle times after a login either', async () => {
    await serve({ clock: 'manual', requirepass: 'secret' });
    await redis.set('key', 'value');
    server.advance(10_000);
    const visitor = new Visitor(server.httpPort);
    await visitor.login('', 'secret');
    await visitor.ask(`key-facts?key=${Buffer.from('key').toString('base64url')}`);
    expect(await redis.object('IDLETIME', 'key')).toBe(10);
  });

  it('runs a script once, even if its error looks like a redirection', async () => {
    await serve({ 'http-write': true });
    const visitor = new Visitor(server.httpPort);
    await visitor.ask('session');
    const script = "redis.call('INCR', 'runs') return redis.error_reply('TRYAGAIN later')";
    await visitor.post('command', { words: ['EVAL', script, 0] });
    expect(await redis.get('runs')).toBe('1');
  });

  it('answers 404 for a missing key or unknown endpoint, and 400 for an invalid database', async () => {
    await serve();
    expect((await new Visitor(server.httpPort).ask('key-facts?key=YQ')).status).toBe(404);
    expect((await new Visitor(server.httpPort).ask('constructor')).status).toBe(404);
    expect((await new Visitor(server.httpPort).ask('keys?db=99')).status).toBe(400);
  });
});

describe('a visitor of the web UI', () => {
  it('has to log in where the default user has a password', async () => {
    await serve({ requirepass: 'secret' });
    const visitor = new Visitor(server.httpPort);
    expect((await visitor.ask('session')).json).toMatchObject({ needsLogin: true });
    expect((await visitor.ask('overview')).status).toBe(401);
    expect((await visitor.login('default', 'wrong')).status).toBe(401);
    expect((await visitor.login('', 'secret')).json).toMatchObject({ user: 'default' });
    expect((await visitor.ask('overview')).status).toBe(200);
    await visitor.ask('logout', { method: 'POST' });
    expect((await visitor.ask('overview')).status).toBe(401);
  });

  it("sees only what the user's ACLs allow", async () => {
    await serve();
    await redis.mset('mine:1', 'a', 'other', 'b');
    await redis.call('ACL', 'SETUSER', 'eve', 'on', '>pw', '~mine:*', '+@read', '+@connection');
    const visitor = new Visitor(server.httpPort);
    expect((await visitor.login('eve', 'pw')).json).toMatchObject({ isLoggedIn: true });
    const key = (name: string) =>
      visitor.ask(`key-facts?key=${Buffer.from(name).toString('base64url')}`);
    expect((await key('mine:1')).json).toMatchObject({ length: 1 });
    expect((await key('other')).status).toBe(403);
    expect((await visitor.ask('cluster-slowlog')).status).toBe(403);
  });

  it('must use a local Host header or one listed in http-hosts', async () => {
    await serve();
    const named = (host: string) => get('/', { headers: { host } });
    expect((await named('evil.example')).status).toBe(421);
    expect((await named(`localhost:${server.httpPort}`)).status).toBe(200);
    expect((await named('[::1]:80')).status).toBe(200);
    await redis.config('SET', 'http-hosts', 'redis.lan cache.example');
    expect((await named('cache.example:8080')).status).toBe(200);
    expect((await named('evil.example')).status).toBe(421);
  });

  it('cannot log in with a cross-site request', async () => {
    await serve();
    const headers = { 'sec-fetch-site': 'cross-site' };
    const answer = await get('/api/login', { method: 'POST', headers, body: '{}' });
    expect(answer.status).toBe(403);
  });

  it('gets a 4xx status for invalid requests', async () => {
    await serve();
    expect((await get('/nothing')).status).toBe(404);
    expect((await get('/../package.json')).status).toBe(404);
    expect((await get('/', { method: 'DELETE' })).status).toBe(405);
    const login = (body: string) => get('/api/login', { method: 'POST', body });
    expect((await login('no json')).status).toBe(400);
    expect((await login('{"user":1}')).status).toBe(400);
    expect((await login('x'.repeat(5000))).status).toBe(413);
  });
});

describe('monitoring', () => {
  it("finds redis_exporter's metric for each numeric INFO field", async () => {
    await serve();
    const info = await redis.info('everything');
    const { text } = await get('/metrics');
    const due = EXPORTER_NAMES.filter(([field]) => new RegExp(`^${field}:[0-9]`, 'm').test(info));
    expect(due.length).toBeGreaterThan(100);
    const missing = due.filter(([, metric]) => !text.includes(`# TYPE redis_${metric} `));
    expect(missing).toEqual([]);
  });

  it('may use any Host header', async () => {
    await serve();
    const headers = { host: 'redis:8080' };
    expect((await get('/metrics', { headers })).text).toContain('redis_connected_clients');
    expect((await get('/health', { headers })).status).toBe(200);
  });

  it('gets 503 from /health during MISCONF, but 200 from /health/live', async () => {
    const dir = join(opened.folder(), 'data');
    mkdirSync(dir);
    await serve({ save: '3600 1', dir });
    await redis.set('a', '1');
    rmSync(dir, { recursive: true });
    await redis.bgsave();
    await expect.poll(async () => (await get('/health')).status).toBe(503);
    expect((await get('/health')).text).toContain('MISCONF');
    expect((await get('/health/live')).status).toBe(200);
    mkdirSync(dir);
    await redis.save();
    expect((await get('/health')).status).toBe(200);
  });
});

describe('http-port', () => {
  it('can be changed at run time', async () => {
    await serve();
    const before = server.httpPort;
    const after = await freePort();
    await redis.config('SET', 'http-port', String(after));
    expect(server.httpPort).toBe(after);
    expect((await get('/health')).status).toBe(200);
    await expect(fetch(`http://127.0.0.1:${before}/health`)).rejects.toThrow();
    await redis.config('SET', 'http-port', '0');
    expect(server.httpPort).toBe(0);
  });

  it('that is in use is rejected by CONFIG SET', async () => {
    await serve();
    await expect(redis.config('SET', 'http-port', String(server.port))).rejects.toThrow(
      "Can't listen for HTTP",
    );
  });
});
