/** A script gives the same results in every tier and after a restart, and runs in the tier that suits it. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { DirectAttempt } from '../../../src/lua/attempt.js';
import { ReplyReader } from '../../../src/lua/from-reply.js';
import { Lua } from '../../../src/lua/lua.js';
import { CompiledScripts } from '../../../src/server/scripting/compiled-scripts.js';
import { ProgramMaker } from '../../differential/lua/programs.js';
import { Random } from '../../differential/random.js';
import { infoNumber } from '../../support/info.js';
import { forceRestarts, printing } from '../../support/lua-restarts.js';
import { Opened } from '../../support/opened.js';
import { manualStopwatch } from '../../support/work-time.js';

const opened = new Opened();
const RESTARTS = 'coroutine.wrap(function() end)()';
const ATTEMPTS = ['interpreted', 'direct'] as const;

function callsOf(prototype, method) {
  const spy = vi.spyOn(prototype, method);
  onTestFinished(() => spy.mockRestore());
  return spy.mock.calls;
}

/** @returns a function that runs a new script, and gives its reply and all that it has passed to `print` */
async function runner(tier: (typeof ATTEMPTS)[number] | 'generators') {
  const options = { 'lua-compile-at-once': tier === 'direct', 'redis-version': '8.8.0' };
  const server = await opened.server(options);
  return (source: string) => {
    server.call('FLUSHALL');
    // A script whose first attempt fails at once runs as generators from its start.
    const start = tier === 'generators' ? `${RESTARTS} ` : '';
    const script = printing(`${start}math.randomseed(1) ${source}`);
    let reply: unknown;
    try {
      reply = server.call('EVAL', `${script}\n-- ${runs++}`, 1, 'k', 'a', 'b');
    } catch (error) {
      reply = error.message.replace(/script: \w+/, '');
    }
    return { reply, printed: server.call('LRANGE', 'out', 0, -1) };
  };
}
let runs = 0;

describe('a hot script', () => {
  const SCRIPT = `if ARGV[1] == 'long' then ${RESTARTS} end return redis.call('INCR', KEYS[1])`;

  async function start() {
    // No pause of the machine may cause a restart.
    manualStopwatch();
    const server = await opened.server({});
    const compiled = callsOf(Lua.prototype, 'compile');
    const attempts = callsOf(DirectAttempt.prototype, 'run');
    let count = 0;
    return {
      server,
      /** The forms that have been compiled. */
      forms: () => compiled.map((call) => call[3]),
      /** @returns how many of the runs began as direct code */
      run(times: number, kind = 'short') {
        const before = attempts.length;
        for (let i = 0; i < times; i++)
          expect(server.call('EVAL', SCRIPT, 1, 'n', kind)).toBe(++count);
        return attempts.length - before;
      },
    };
  }

  test('is compiled only then, and only to direct code', async () => {
    const { forms, run } = await start();
    run(100);
    expect(forms()).toEqual([]);
    run(2000);
    expect([run(10), forms()]).toEqual([10, ['direct']]);
  });

  test('stays direct code after a rare restart, and keeps its generators', async () => {
    const { forms, run, server } = await start();
    run(2000);
    const info = (field) => infoNumber(String(server.call('INFO')), field);
    const before = info('used_memory_vm_eval');
    for (let i = 0; i < 3; i++) expect([run(1, 'long'), run(300)]).toEqual([1, 300]);
    expect(forms()).toEqual(['direct', 'generators']);
    expect(info('used_memory_vm_eval')).toBeGreaterThan(before + 2000);
    expect(info('recompiled_scripts')).toBe(0);
  });

  test('seldom makes an attempt while it keeps restarting, and returns to direct code', async () => {
    const { run } = await start();
    run(2000);
    expect(run(1000, 'long')).toBeLessThan(8);
    run(256);
    expect(run(10)).toBe(10);
  });

  test('keeps only its generators if the cache has no room for both forms', async () => {
    const { forms, run, server } = await start();
    run(2000);
    const { makesRoom } = CompiledScripts.prototype;
    const spy = vi.spyOn(CompiledScripts.prototype, 'makesRoom');
    onTestFinished(() => spy.mockRestore());
    spy.mockImplementation(function (owner, bytes) {
      return bytes < 1.7 * owner.script.bytes && makesRoom.call(this, owner, bytes);
    });
    run(1000, 'long');
    expect(forms()).toEqual(['direct', 'generators']);
    expect(infoNumber(String(server.call('INFO')), 'recompiled_scripts')).toBe(1);
  });

  test('converts a large array once, although it restarts', async () => {
    const server = await opened.server({ 'lua-compile-at-once': true });
    server.call('RPUSH', 'l', ...Array(6000).fill('x'.repeat(100)));
    const arrays = callsOf(ReplyReader.prototype, 'array');
    const script = `local n = #redis.call('LRANGE', 'l', 0, -1) ${RESTARTS} return n`;
    expect([server.call('EVAL', script, 0), arrays.length]).toEqual([6000, 1]);
  });

  test('becomes direct code although its first run was long', async () => {
    const { forms, run } = await start();
    run(1, 'long');
    expect([run(100), forms()]).toEqual([0, ['generators']]);
    run(200);
    expect([run(10), forms()]).toEqual([10, ['generators', 'direct']]);
  });
});

test.each([
  ['a changed reply', "local t = redis.call('LRANGE', 'out', 0, -1) t[1] = t[1] .. 'x' x = t[1]"],
  ['changed arguments', "x = table.remove(ARGV) KEYS[1] = KEYS[1] .. 'x' x = x .. KEYS[1]"],
  ['a caught error', "x = select(2, pcall(redis.call, 'INCR', 'out'))"],
  ['a refused command', "x = redis.pcall('NOSUCH').err .. redis.pcall({}).err"],
  ['RESP3', "redis.setresp(3) x = type(redis.call('GET', 'k')) redis.setresp(2)"],
  [
    'another database',
    "redis.call('SELECT', 1) x = redis.call('INCR', 'k') redis.call('SELECT', 0)",
  ],
  ['random numbers', 'x = math.random(1e6) math.randomseed(x)'],
  ['an option of cjson', 'x = cjson.encode(1 / 3) cjson.encode_number_precision(2)'],
  ['an address', 'x = tostring({})'],
  ['a large reply', "redis.call('SETRANGE', 'k', 2e6, 'z') x = redis.call('GET', 'k'):sub(-1)"],
  [
    'large replies',
    "redis.call('SETRANGE', 'k', 4e5, 'z') for i = 1, 4 do x = redis.call('APPEND', 'k', i) + #redis.call('GET', 'k') end",
  ],
  [
    'many arguments',
    "local function f(n, ...) return n == 0 and select('#', ...) or (f(n - 1, ...)) end x = f(50, string.rep('a', 7000):byte(1, -1))",
  ],
  [
    'many arguments for pcall',
    "local function f(n, ...) return n == 0 and 'end' or select(2, pcall(f, n - 1, ...)) end x = f(25, string.rep('a', 7000):byte(1, -1))",
  ],
  [
    'a stack overflow',
    'local n = 0 local function f() n = n + 1 return 1 + f() end x = select(2, pcall(f)) .. n',
  ],
  [
    'nested metamethods',
    'local n = 0 local t = setmetatable({}, {__index = function(t, k) n = n + 1 return t[k] + 1 end}) x = select(2, pcall(function() return t.a end)) .. n',
  ],
  ['a long loop', "for i = 1, 1e4 do x = redis.call('INCR', 'k') end"],
  ['deep recursion', 'local function f(n) return n > 0 and 1 + f(n - 1) or 0 end x = f(5000)'],
  ['a local that a call changes', 'local function f() x = 5 return 1 end x = 1 x = x + f()'],
  ['a stack level', "x = select(2, pcall(function() (function() error('e', 2) end)() end))"],
])('a restart is invisible after %s', async (_, middle) => {
  const source = `local x print('a') ${middle} print(x) ;${RESTARTS} print(x) return x`;
  const expected = (await runner('generators'))(source);
  expect(expected.printed).toEqual(['a', String(expected.reply), String(expected.reply)]);
  for (const tier of ATTEMPTS) expect((await runner(tier))(source), tier).toEqual(expected);
});

describe.each(ATTEMPTS)('%s', (tier) => {
  test.each(['os.clock()', "collectgarbage('count')", 'gcinfo()', "redis.call('TIME')[2]"])(
    '%s is read once',
    async (call) => {
      const { printed } = (await runner(tier))(`local x = ${call} print(x) ${RESTARTS} print(x)`);
      expect(printed).toEqual([expect.any(String), printed[0]]);
    },
  );

  test('a restart logs no line twice, and the next script logs all of its own', async () => {
    const lines: string[] = [];
    const log = { warning: (line) => lines.push(line) };
    const server = await opened.server({ log, 'lua-compile-at-once': tier === 'direct' });
    server.call('EVAL', `redis.log(3, 'line 1') ${RESTARTS} redis.log(3, 'line 2')`, 0);
    server.call('EVAL', "redis.log(3, 'line 3')", 0);
    server.call('EVAL', "redis.log(3, 'line 4') -- setfenv", 0);
    expect(lines.join().match(/(?<=line )\d/g)).toEqual([...'1234']);
  });

  test('generated programs print the same', async () => {
    const [generators, attempted] = [await runner('generators'), await runner(tier)];
    for (let seed = 1; seed <= 200; seed++) {
      const program = new ProgramMaker(new Random(seed)).program();
      expect(attempted(program), program).toEqual(generators(program));
    }
  });

  test('a script can restart at every call', async () => {
    const source = `local a = redis.call('INCR', 'k') print(a, math.random(99), table.remove(ARGV))
      for _, word in ipairs(redis.call('LRANGE', 'out', 0, -1)) do print(word:rep(2)) end
      print(pcall(redis.call, 'INCR', 'out')) print(redis.pcall('NOSUCH').err, #ARGV)
      return redis.call('INCRBY', 'k', a)`;
    const expected = (await runner('generators'))(source);
    const run = await runner(tier);
    const checks = await forceRestarts()((at) =>
      expect(run(source), `check ${at}`).toEqual(expected),
    );
    expect(checks).toBeGreaterThan(50);
  });
});

test('a new library function must be checked for `needsGenerators`', async () => {
  const count =
    "local n = 0 for _, t in pairs(_G) do if type(t) == 'table' then for _, f in pairs(t) do " +
    "n = n + (type(f) == 'function' and 1 or 0) end end end return n";
  expect((await runner('interpreted'))(count).reply).toBe(138);
});
