/** Upstash's additions to the REST API, its event streams, and many requests at once. */
import { once } from 'node:events';
import {
  Agent,
  type ClientRequest,
  type IncomingMessage,
  type RequestOptions,
  request,
} from 'node:http';
import { text } from 'node:stream/consumers';
import { Redis as Upstash } from '@upstash/redis';
import { describe, expect, test } from 'vitest';
import type { CreateServerOptions } from '../../src/index.js';
import { bursts } from '../support/bursts.js';
import { Opened } from '../support/opened.js';
import { showReply } from '../support/resp-client.js';

const opened = new Opened();
const token = 'open-sesame';
const LOCKING = '#!lua flags=allow-key-locking\nreturn 1';

async function start(options: CreateServerOptions = {}) {
  const server = await opened.server({ 'http-port': 'any', 'http-token': token, ...options });
  const url = `http://127.0.0.1:${server.httpPort}`;
  /** Unlike `fetch`, this sends the path as it is. */
  const open = async (path: string, body?: string, more: RequestOptions = {}) => {
    const headers = { authorization: `Bearer ${token}` };
    const sent = request(url, { method: 'POST', path, headers, agent: false, ...more }).end(body);
    opened.keep({ close: () => void sent.destroy() });
    return ((await once(sent, 'response')) as [IncomingMessage])[0];
  };
  const post = async (...args: Parameters<typeof open>) => text(await open(...args));
  const client = await opened.client(server);
  const resp = async (...args: string[]) => showReply(await client.send(...args));
  return { server, url, open, post, resp, redis: new Upstash({ url, token, retry: false }) };
}

describe('the flag allow-key-locking', () => {
  test('is accepted over HTTP, beside flags that keep their effect', async () => {
    const { redis } = await start();
    expect(await redis.evalsha(await redis.scriptLoad(LOCKING), [], [])).toBe(1);
    expect(await redis.multi().eval(`${LOCKING}0`, [], []).exec()).toEqual([10]);
    const writes = "#!lua flags=allow-key-locking,no-writes\nreturn redis.call('SET', 'a', 1)";
    await expect(redis.eval(writes, [], [])).rejects.toThrow('Write commands are not allowed');
    await expect(redis.eval('#!lua flags=other\n', [], [])).rejects.toThrow('Unexpected flag');
  });

  test('may follow script_name, over HTTP only', async () => {
    const { redis, resp } = await start();
    for (const flags of ['', ' flags=allow-key-locking']) {
      const script = `#!lua script_name=limit${flags}\nreturn 1`;
      expect(await redis.pipeline().eval(script, [], []).exec()).toEqual([1]);
      expect(await resp('EVAL', script, '0')).toContain('Unknown lua shebang option');
    }
  });

  test.each(["'allow-key-locking', 'no-writes'", '"no-writes",\n"allow-key-locking" -- fast\n'])(
    'is accepted in a library, which loads again: %j',
    async (flags) => {
      const options = { dir: opened.folder(), appendonly: true };
      const { post, resp, server } = await start(options);
      const code = `#!lua name=lib
redis.register_function{function_name='f', flags={${flags}}, callback=function() return {'allow-key-locking'} end}`;
      expect(await resp('FUNCTION', 'LOAD', code)).toContain('unknown flag given');
      expect(await post('/multi-exec', JSON.stringify([['FUNCTION', 'LOAD', code]]))).toContain(
        '"lib"',
      );
      await server.close();
      expect(await (await start(options)).resp('FCALL_RO', 'f', '0')).toBe('["allow-key-locking"]');
    },
  );

  test('is refused over RESP, before and after the script is cached', async () => {
    const { redis, resp } = await start();
    for (let round = 0; round < 2; round++) {
      expect(await resp('EVAL', LOCKING, '0')).toContain('Unexpected flag in script shebang');
      expect(await resp('SCRIPT', 'LOAD', LOCKING)).toContain('Unexpected flag in script shebang');
      expect(await redis.eval(LOCKING, [], [])).toBe(1);
    }
  });
});

test('SCAN takes WITHTYPE over HTTP only', async () => {
  const { redis, resp } = await start({ data: { withtype: 'x', set: new Set(['a']) } });
  const typed = (match: string) => redis.scan(0, { match, count: 99, withType: true });
  expect(await typed('s*')).toEqual(['0', [{ key: 'set', type: 'set' }]]);
  expect(await typed('w*')).toEqual(['0', [{ key: 'withtype', type: 'string' }]]);
  expect(await redis.scan(0, { match: 'withtype' })).toEqual(['0', ['withtype']]);
  expect(await resp('SCAN', '0', 'WITHTYPE')).toContain('syntax error');
});

test.each([
  ['%2E%2E', '..'],
  ['%2e', '.'],
  ['..', '..'],
  ['a\\b', 'a\\b'],
])('the path segment %s is data', async (segment, key) => {
  const { post, server } = await start();
  expect(await post(`/set/${segment}/health`)).toBe('{"result":"OK"}');
  expect(server.call('GET', key)).toBe('health');
});

test.each(['x', '1234567890123456', '\\"1.10\\\\'])('numbers are kept beside %s', async (other) => {
  const { post, server } = await start();
  await post('/', `["RPUSH","l","${other}",1.10,-0,1E3,true]`);
  expect(server.call('LRANGE', 'l', 0, -1)).toEqual([
    JSON.parse(`"${other}"`),
    ...['1.10', '-0', '1E3', 'true'],
  ]);
});

describe('connections', () => {
  test('300 parallel requests are answered without a retry', async () => {
    const { server, url } = await start();
    const headers = { authorization: `Bearer ${token}`, expect: '100-continue' };
    const sent: ClientRequest[] = [];
    for (const length of bursts(300)) {
      const burst = Array.from({ length }, () =>
        request(url, { method: 'POST', headers, agent: false }),
      );
      await Promise.all(burst.map((each) => once(each, 'continue')));
      sent.push(...burst);
    }
    await Promise.all(
      sent.map(async (each) => text((await once(each.end('["INCR","n"]'), 'response'))[0])),
    );
    expect(server.call('GET', 'n')).toBe('300');
  });

  test('at the limit, an idle one is replaced but a busy one is not', async () => {
    const { open, post, resp } = await start({ maxclients: 100 });
    await Promise.all(Array.from({ length: 98 }, () => open('/subscribe/a')));
    const agents = [0, 1, 2].map(() => new Agent({ keepAlive: true }));
    for (const agent of agents) {
      opened.keep({ close: () => agent.destroy() });
      expect(await post('/health', '', { agent })).toContain('ok');
    }
    const idle = () => agents.map(({ freeSockets }) => Object.keys(freeSockets).length);
    await expect.poll(idle).toEqual([0, 1, 1]);
    await resp('QUIT');
    await Promise.all([open('/subscribe/a'), open('/subscribe/a')]);
    await expect.poll(idle).toEqual([0, 0, 0]);
    await expect(post('/health')).rejects.toThrow(/socket hang up|ECONNRESET|EPIPE/);
  });
});

describe('an event stream', () => {
  test('serves subscribe and psubscribe of @upstash/redis, until they unsubscribe', async () => {
    const { redis, resp } = await start();
    const received: unknown[] = [];
    const [channel, pattern] = [redis.subscribe('a/ü'), redis.psubscribe('a*')];
    channel.on('message', ({ message }) => received.push(message));
    const matched: unknown[] = [];
    pattern.on('pmessage', (event) => matched.push(event));
    const subscribers = async () =>
      (await resp('CLIENT', 'LIST', 'TYPE', 'pubsub')).split('flags=P');
    await expect.poll(subscribers).toHaveLength(3);
    const messages = [{ a: 'ü,' }, 'two\r\ndata: lines ü', 'OK'];
    for (const message of messages) await redis.publish('a/ü', message);
    await expect.poll(() => received).toEqual(messages);
    await expect
      .poll(() => matched)
      .toEqual(messages.map((message) => ({ pattern: 'a*', channel: 'a/ü', message })));
    await Promise.all([channel.unsubscribe(), pattern.unsubscribe()]);
    await expect.poll(subscribers).toHaveLength(1);
  });

  test('shows commands, and ends when its client is killed', async () => {
    const { open, resp } = await start();
    const response = await open('/monitor');
    expect(response.headers['content-type']).toBe('text/event-stream');
    await resp('GET', 'a');
    await resp('CLIENT', 'KILL', 'USER', 'default');
    expect(await text(response)).toMatch(/^data: "OK"\n\ndata: [\d.]+ \[0 .*\] "GET" "a"\n\n/);
  });

  test('needs the token and the ACL permissions, and ends when they are revoked', async () => {
    const user = ['web on resetchannels &a +subscribe'];
    const { open, post, resp } = await start({ user, 'http-token-user': 'web' });
    expect(await post('/subscribe/a', '', { headers: { authorization: 'Bearer x' } })).toContain(
      'WRONGPASS',
    );
    for (const path of ['/subscribe/a/b', '/psubscribe/a', '/monitor']) {
      expect(await post(path)).toMatch(/^{"error":"NOPERM/);
    }
    const response = await open('/subscribe/a');
    await resp('ACL', 'SETUSER', 'web', 'resetchannels');
    expect(await text(response)).toBe('data: subscribe,a,1\n\n');
  });

  test.each(['/subscribe/a', '/monitor'])(
    '%s is closed if its client does not read',
    async (path) => {
      const { open, resp } = await start();
      await resp('CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 1mb 0 0');
      const response = await open(path);
      const message = 'x'.repeat(200_000);
      const isClosed = async () =>
        /buffer_limit_disconnections:1/.test(await resp('INFO', 'stats'));
      let sent = 0;
      while (sent < 500 && !(await isClosed())) {
        await resp('PUBLISH', 'a', message);
        sent++;
      }
      expect(sent).toBeLessThan(500);
      await expect(text(response)).rejects.toThrow('aborted');
    },
  );
});
