/** A script gives the same results in the first tier, after a restart in the middle, and when it is compiled at once. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Lua } from '../../../src/scripting/lua/lua.js';
import { ProgramMaker } from '../../differential/lua/programs.js';
import { Random } from '../../differential/random.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();
const RESTARTS = 'coroutine.wrap(function() end)()';

function compilations() {
  const compile = vi.spyOn(Lua.prototype, 'compile');
  onTestFinished(() => compile.mockRestore());
  return compile.mock.calls;
}

/** @returns a function that runs a script, and gives its reply and all that it has passed to `print` */
async function runner(compilesAtOnce: boolean) {
  const options = { 'lua-compile-at-once': compilesAtOnce, 'redis-version': '8.8.0' };
  const server = await opened.server(options);
  const print =
    "local function print(...) for i = 1, select('#', ...) do redis.call('RPUSH', 'out', tostring((select(i, ...)))) end end";
  return (source: string) => {
    server.call('FLUSHALL');
    let reply: unknown;
    try {
      reply = server.call('EVAL', `local counted = 0 ${print} ${source}`, 1, 'k', 'a', 'b');
    } catch (error) {
      reply = error.message;
    }
    return { reply, printed: server.call('LRANGE', 'out', 0, -1) };
  };
}

test('a script is compiled only once it is hot', async () => {
  const server = await opened.server({});
  const compiled = compilations();
  const run = () => server.call('EVAL', "return redis.call('INCR', KEYS[1])", 1, 'n');
  for (let i = 0; i < 100; i++) run();
  expect(compiled).toHaveLength(0);
  for (let i = 0; i < 2000; i++) run();
  expect([compiled.length, run()]).toEqual([1, 2101]);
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
  ['a long loop', "for i = 1, 1e4 do x = redis.call('INCR', 'k') end"],
  ['deep recursion', 'local function f(n) return n > 0 and 1 + f(n - 1) or 0 end x = f(5000)'],
  ['a local that a call changes', 'local function f() x = 5 return 1 end x = 1 x = x + f()'],
  ['a stack level', "x = select(2, pcall(function() (function() error('e', 2) end)() end))"],
])('a restart is invisible after %s', async (_, middle) => {
  const source = `local x print('a') ${middle} print(x) ;${RESTARTS} print(x) return x`;
  const expected = (await runner(true))(source);
  expect(expected.printed).toEqual(['a', String(expected.reply), String(expected.reply)]);
  expect((await runner(false))(source)).toEqual(expected);
});

test.each(['os.clock()', "collectgarbage('count')", 'gcinfo()'])(
  '%s is read once',
  async (call) => {
    const { printed } = (await runner(false))(`local x = ${call} print(x) ${RESTARTS} print(x)`);
    expect(printed).toEqual([expect.any(String), printed[0]]);
  },
);

test('a restart logs no line twice', async () => {
  const lines: string[] = [];
  const server = await opened.server({ log: { warning: (line) => lines.push(line) } });
  server.call('EVAL', `redis.log(3, 'line 1') ${RESTARTS} redis.log(3, 'line 2')`, 0);
  expect(lines.join().match(/line \d/g)).toEqual(['line 1', 'line 2']);
});

test('generated programs print the same', async () => {
  const [compiled, tiered] = [await runner(true), await runner(false)];
  for (let seed = 1; seed <= 300; seed++) {
    const program = new ProgramMaker(new Random(seed)).program();
    expect(tiered(program), program).toEqual(compiled(program));
  }
});

test('a new library function must be checked for `needsCompiledCode`', async () => {
  const count =
    "local n = 0 for _, t in pairs(_G) do if type(t) == 'table' then for _, f in pairs(t) do " +
    "n = n + (type(f) == 'function' and 1 or 0) end end end return n";
  expect((await runner(false))(count).reply).toBe(138);
});
