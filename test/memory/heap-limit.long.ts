/** Servers near V8's heap limit: scripts, loads, replicas and hosts of the library. None may abort. */
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { heapFlags } from '../../src/cli/heap-size.js';
import { WIDE_MAX_BYTES, WIDE_MAX_MEMBERS } from '../../src/keyspace/wide-limits.js';
import { v8Heap } from '../../src/platform/v8-heap.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { ask, run, showReply, text } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';
import { HEAP_LOADS } from './heap-loads.js';
import { addAll, addUntilRefused, info, REFUSAL, REMEDY, withHeap } from './small-heap.js';

const SMALL_MB = 32;
const SETS = HEAP_LOADS.find(({ name }) => name === 'sets with member TTLs')!;
const FILL_SCRIPT = `for i = 1, ARGV[1] do redis.call('SADDEX', 'k' .. i, 'EX', 9999, 'MEMBERS', 1, string.rep('v', ${WIDE_MAX_BYTES})) end`;
const ENTRYPOINT = fileURLToPath(new URL('../../deploy/entrypoint.sh', import.meta.url));
const opened = new Opened();

function spawn(heapMb: number, dir: string, ...args: string[]): ServerProcess {
  const server = withHeap(heapMb, dir, ...args);
  opened.keep({ close: () => server.kill() });
  return server;
}

const start = (heapMb: number, ...args: string[]) =>
  opened.process(spawn(heapMb, opened.folder(), ...args));

describe('a full heap', () => {
  test('triggers eviction far below maxmemory, sparing string keys', async () => {
    const [client, server] = await start(
      64,
      '--maxmemory',
      '1gb',
      '--maxmemory-policy',
      'allkeys-lru',
    );
    await run(client, 'SET oldest v');
    await addAll(client, SETS, 0, 42_000);
    expect(server.output).toMatch(/keys are evicted.*--max-old-space-size=128/);
    expect(await text(client, 'GET oldest')).toBe('v');
  });

  test('leaves reads, deletes and subscriptions working, and takes writes again after a flush', async () => {
    const [client, server] = await start(SMALL_MB);
    await addUntilRefused(async () => client, SETS);
    expect(await text(client, 'SCARD k1')).toBe(`:${WIDE_MAX_MEMBERS + 1}`);
    expect(await text(client, 'DEL k1')).toBe(':1');
    expect(await ask(opened.keep(await server.connect()), 'SUBSCRIBE c')).not.toMatch(/OOM/);
    expect(await client.send('EVAL', FILL_SCRIPT, 0, 1)).toMatchObject({
      text: expect.stringMatching(REFUSAL),
    });
    await run(client, 'FLUSHALL ASYNC');
    await addAll(client, SETS, 0, 2000);
  });

  test.each([
    { what: 'keys', script: FILL_SCRIPT, count: 1e5 },
    { what: 'tables', script: 'local t = {} for i = 1, ARGV[1] do t[i] = {i} end', count: 1e8 },
  ])('aborts a script that keeps creating $what', async ({ count, script }) => {
    const [client] = await start(SMALL_MB);
    await addAll(client, SETS, 0, 2000);
    expect(await client.send('EVAL', script, 0, count)).toMatchObject({
      text: expect.stringMatching(/OOM|not enough memory/),
    });
    expect(await text(client, 'PING')).toBe('+PONG');
  });

  test.each([
    ['closures', 'local f while true do local g = f f = function() return g end end'],
    [
      'wrapped closures',
      'local function wrap(g) return function() return g() end end local f while true do f = wrap(f) end',
    ],
    ['closures in a tail call', 'local function go(g) return go(function() return g end) end go()'],
    [
      'iterators',
      "local f while true do local g, h = f, ('x'):gmatch('.') f = function() return g, h end end",
    ],
    [
      'coroutines',
      'local c while true do local d = c c = coroutine.wrap(function(...) coroutine.yield() return d end) c(unpack({}, 1, 200)) end',
    ],
    [
      'metatables of proxies',
      'local p while true do local q = newproxy(true) getmetatable(q).p = p p = q end',
    ],
  ])('aborts a script or function that chains %s', async (_what, body) => {
    for (const heapMb of [SMALL_MB, 128]) {
      const [client] = await start(heapMb);
      await client.send(
        'FUNCTION',
        'LOAD',
        `#!lua name=l\nredis.register_function('f', function() ${body} end)`,
      );
      const request = heapMb === SMALL_MB ? ['FCALL', 'f', 0] : ['EVAL', body, 0];
      expect(showReply(await client.send(...request))).toMatch(/not enough memory/);
      const garbage = 'local f for i = 1, 3e6 do f = function() return i end end return f()';
      expect(showReply(await client.send('EVAL', garbage, 0))).toBe(':3000000');
    }
  });

  test('refuses a function that keeps more with each call, until its library is deleted', async () => {
    const [client] = await start(48);
    const library = `#!lua name=l\nlocal kept
      redis.register_function{function_name = 'f', flags = {'no-writes'}, callback = function()
        for i = 1, 500 do local old = kept kept = function() return old end end
      end}`;
    await client.send('FUNCTION', 'LOAD', library);
    const replies = await client.pipeline(Array(3000).fill(['FCALL', 'f', 0]));
    expect(showReply(replies.at(-1)!.reply)).toMatch(REFUSAL);
    await run(client, 'FUNCTION DELETE l');
    await expect.poll(() => ask(client, 'SET k v')).toBe('+OK');
  });

  test('is noticed under --max-old-space-size-percentage', async () => {
    const percent =
      (100 * 48.5 * 2 ** 20) / Math.min(totalmem(), process.constrainedMemory() || Infinity);
    const NODE_OPTIONS = `--max-old-space-size-percentage=${percent.toFixed(4)}`;
    const server = ServerProcess.withEnvironment({ NODE_OPTIONS }, opened.folder(), '--save', '');
    const [client] = await opened.process(server);
    expect(await info(client, 'js_heap_limit')).toBe(48 * 2 ** 20);
    await addUntilRefused(async () => client, SETS);
  });

  test('loses no document of an index, if a script catches the error and then queries', async () => {
    const [client] = await start(80);
    await run(client, 'FT.CREATE i SCHEMA t TEXT');
    const script = `
      for i = 1, 20 do redis.call('HSET', ARGV[1] .. i, 't', 'x') end
      pcall(function() local t = {} for i = 1, 1e9 do t[i] = {i} end end)
      return redis.call('FT.SEARCH', 'i', '*', 'LIMIT', 0, 0)[1]`;
    for (const round of [1, 2, 3])
      expect(showReply(await client.send('EVAL', script, 0, `${round}:`))).toBe(`:${20 * round}`);
  });

  test('aborts a script that reads more small elements than fit', async () => {
    const [client] = await start(128);
    await client.send('EVAL', "for i = 1, 3e6 do redis.call('RPUSH', 'l', 'e' .. i) end", 0);
    const script = "return #redis.call('LRANGE', 'l', 0, ARGV[1])";
    expect(await client.send('EVAL', script, 0, -1)).toMatchObject({
      text: expect.stringMatching(/not enough memory/),
    });
    expect(await client.send('EVAL', script, 0, 999_999)).toMatchObject({ value: 1_000_000n });
  });

  test('refuses the rest of a transaction that would pass the limit', async () => {
    const [client] = await start(SMALL_MB);
    const adds = Array.from({ length: 10_000 }, (_, i) => ['VADD', `k${i}`, 'VALUES', 1, 1, 'e']);
    const replies = await client.pipeline([['MULTI'], ...adds, ['EXEC']]);
    expect(replies.at(-1)!.raw.toString()).toMatch(/^\*10000\r\n:1\r\n[\s\S]*-OOM /);
  });

  test('refuses one request that would pass the limit by itself', async () => {
    const [client] = await start(SMALL_MB);
    const keys = Array.from({ length: 200_000 }, (_, i) => `k${i}`);
    const [{ raw }] = await client.pipeline([['WATCH'].concat(keys)]);
    expect(raw.toString()).toMatch(REFUSAL);
  });

  test('shrinks the tracking table', async () => {
    const [client, server] = await start(SMALL_MB, '--tracking-table-max-keys', '0');
    const readers = [client, opened.keep(await server.connect())];
    for (const reader of readers) await run(reader, 'CLIENT TRACKING ON');
    const total = 150_000;
    for (let from = 0; from < total; from += 1000) {
      const keys = Array.from({ length: 1000 }, (_, i) => `k${from + i}`);
      for (const reader of readers)
        expect(await text(reader, `EXISTS ${keys.join(' ')}`)).toBe(':0');
    }
    expect(await info(client, 'tracking_total_keys')).toBeLessThan(total);
  });
});

describe('data that does not fit in the heap', () => {
  async function expectClearEnd(server: ServerProcess): Promise<void> {
    expect(await server.ended).toEqual({ code: 1, signal: null });
    expect(server.output).toMatch(/data does not fit into the JavaScript heap/);
    expect(server.output).toMatch(REMEDY);
  }

  test.each([
    { file: 'an RDB file', args: [], save: 'SAVE' },
    { file: 'an AOF', args: ['--appendonly', 'yes'], save: 'WAITAOF 1 0 0' },
  ])('aborts the load of $file with a message', async ({ args, save }) => {
    const [client, writer] = await start(512, ...args);
    await addAll(client, SETS, 0, 21_000);
    await run(client, save);
    await writer.kill();
    await expectClearEnd(spawn(SMALL_MB, writer.dir, ...args));
    // The data exceeds this heap's limit for writes, but still loads.
    const [reader] = await opened.process(spawn(56, writer.dir, ...args));
    expect(await text(reader, 'DBSIZE')).toBe(':21000');
  });

  test.each([
    { when: 'in a full sync', before: 21_000, load: 'disabled' },
    { when: 'in a diskless full sync', before: 21_000, load: 'swapdb' },
    { when: 'in the replication stream', before: 0, load: 'disabled' },
  ])('stops a replica $when with a message', async ({ before, load }) => {
    const master = await opened.server({ debugArena: false, 'repl-diskless-sync-delay': 0 });
    const client = await opened.client(master);
    await addAll(client, SETS, 0, before);
    const follows = ['--replicaof', '127.0.0.1', `${master.port}`, '--repl-diskless-load', load];
    const replica = spawn(SMALL_MB, opened.folder(), ...follows);
    if (before === 0) await replica.logs(/Finished with success/);
    await addAll(client, SETS, before, 21_000);
    await expectClearEnd(replica);
  });
});

describe('in library mode', () => {
  /** Runs a host that holds `hostShare` of its heap and then adds up to `keys` sets. */
  function runHost(hostShare: number, keys: number): string {
    const program = `
      import { setTimeout as sleep } from 'node:timers/promises';
      import { cachedDataVersionTag, getHeapStatistics } from 'node:v8';
      import { createServer } from '${pathToFileURL(distFile('index.js'))}';
      const flags = cachedDataVersionTag();
      const server = await createServer();
      const own = [];
      for (gc(); getHeapStatistics().used_heap_size < ${hostShare * 128 * 2 ** 20}; gc()) {
        own.push(new Array(500_000).fill(0));
      }
      const members = ${JSON.stringify(SETS.item(0)[0]!.slice(2))};
      let outcome = 'all stored';
      try {
        for (let i = 0; i < ${keys}; i++) await server.call('SADDEX', 'k' + i, ...members);
      } catch (error) {
        outcome = error.message;
      }
      console.log(outcome, own.length > 0);
      server.flush();
      await server.close();
      own.length = 0;
      // Ends only if V8's flags return to what they were.
      for (gc(); cachedDataVersionTag() !== flags; gc()) await sleep(100);`;
    const flags = ['--max-old-space-size=128', '--expose-gc', '--input-type=module'];
    return execFileSync(process.execPath, [...flags, '-e', program], {
      encoding: 'utf8',
      timeout: 60_000,
    });
  }

  test("the host's objects count towards the limit", () => {
    expect(runHost(0.55, 1e6)).toMatch(REFUSAL);
  });

  test('a server with little data works in a host whose heap is nearly full', () => {
    expect(runHost(0.75, 500)).toBe('all stored true\n');
  });
});

describe("the heap's size", () => {
  const LARGE_MAXMEMORY = ['--maxmemory', `${2 * v8Heap.limitBytes}`];
  const [sized] = heapFlags('');
  const sizedBytes = Number(sized?.split('=')[1]) * 2 ** 20;
  const startWith = (NODE_OPTIONS: string, ...args: string[]) =>
    opened.process(ServerProcess.withEnvironment({ NODE_OPTIONS }, opened.folder(), ...args));

  test.runIf(sized).each([
    ['a master', []],
    ['a replica', ['--replicaof', '127.0.0.1', '1']],
  ])('is raised for %s', async (_role, args) => {
    const [client, server] = await startWith('', ...args);
    expect(await info(client, 'js_heap_limit')).toBe(sizedBytes);
    expect(await info(client, 'process_id')).toBe(server.pid);
    expect(await server.kill('SIGTERM')).toEqual({ code: 0, signal: null });
  });

  test.runIf(sized)('of a daemon is sized from the available memory', async () => {
    const dir = opened.folder();
    const args = ['--daemonize', 'yes', '--pidfile', join(dir, 'pid')];
    const parent = ServerProcess.withEnvironment({ NODE_OPTIONS: '' }, dir, ...args);
    expect((await parent.ended).code).toBe(0);
    const client = await parent.connect();
    const limit = await info(client, 'js_heap_limit');
    client.write('SHUTDOWN', 'NOSAVE');
    await client.closed();
    expect(limit).toBe(sizedBytes);
  });

  test.runIf(sized && process.platform === 'linux').each([
    ['is raised with a configuration from standard input', '- <<< "maxclients 77"', true],
    ['is raised with one from a process substitution', '<(echo maxclients 77)', true],
    ['is raised beside a leaked /dev/null', '--maxclients 77 9</dev/null', true],
    [
      'stays with one from a descriptor that an execve would close',
      '/dev/fd/3 3< <(echo maxclients 77)',
      false,
    ],
  ])('%s', async (_what, input, isRaised) => {
    const script = `NODE_OPTIONS= exec "$0" ${distFile('main.js')} ${input} "$@"`;
    const server = ServerProcess.other(['bash', '-c', script, process.execPath], opened.folder());
    const [client] = await opened.process(server);
    expect(await info(client, 'maxclients')).toBe(77);
    expect((await info(client, 'js_heap_limit')) === sizedBytes).toBe(isRaised);
  });

  test('is raised under flock, which keeps its lock', async () => {
    const dir = opened.folder();
    const command = [
      'env',
      'NODE_OPTIONS=',
      'flock',
      `${dir}/lock`,
      process.execPath,
      distFile('main.js'),
    ];
    const [client, server] = await opened.process(ServerProcess.other(command, dir));
    const limit = await info(client, 'js_heap_limit');
    await client.send('SHUTDOWN', 'NOSAVE').catch(() => server.ended);
    expect(limit).toBe(sizedBytes);
  });

  test('follows an explicit --max-old-space-size', async () => {
    const [client] = await startWith('--max-old-space-size=100', ...LARGE_MAXMEMORY);
    expect(await info(client, 'js_heap_limit')).toBe(100 * 2 ** 20);
  });

  test.runIf(process.platform === 'linux')("is set by the image's entrypoint", () => {
    const optionsAfter = (NODE_OPTIONS: string) =>
      execFileSync('sh', [ENTRYPOINT, 'printenv', 'NODE_OPTIONS'], {
        encoding: 'utf8',
        env: { ...process.env, NODE_OPTIONS },
      });
    expect(optionsAfter('--no-warnings')).toMatch(/^--no-warnings --max-old-space-size=\d{3,}\n$/);
    expect(optionsAfter('--max-old-space-size=100')).toBe('--max-old-space-size=100\n');
  });
});
