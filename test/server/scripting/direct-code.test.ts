/** Scripts that run as direct code, the fast path: the results are the same as with generators. */
import { createHash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;
beforeEach(() => {
  rig = new WaitingRig({ 'lua-compile-at-once': true });
  client = rig.connect();
});
afterEach(() => rig.close());

const ask = (...requests: string[]) => rig.ask(client, ...requests);
const run = (source: string, args = '0') => ask(`EVAL "${source}" ${args}`);

describe("a script's commands are not run twice", () => {
  test.each([
    ['a coroutine', 'coroutine.wrap(function() end)()'],
    ['an address', 'tostring({})'],
    ['a stack level', "pcall(error, 'e', 2)"],
  ])('when %s forces the switch to a generator', async (_what, expression) => {
    const two = "redis.call('INCR', KEYS[1]) local b = redis.pcall('INCR', KEYS[1])";
    const source = `local a = ${two} local x = ${expression} return {a, b, redis.call('INCR', KEYS[1])}`;
    expect(await run(source, '1 n')).toBe('*3 :1 :2 :3');
    expect(await ask('GET n')).toBe('$1 3');
    expect(await run(source, '1 n')).toBe('*3 :4 :5 :6');
  });

  test('when its time slice runs out, and it can then be killed only if it has not written', async () => {
    const other = rig.connect();
    const endless = (command) => `EVAL "redis.call('${command}', 'n') while true do end" 0`;
    await ask(endless('GET'));
    expect(await rig.ask(other, 'SCRIPT KILL')).toBe('+OK');
    await expect.poll(() => ask()).toMatch(/^-ERR Script killed by user.* on @user_script:1/);
    await ask(endless('INCR'));
    expect(await rig.ask(other, 'SCRIPT KILL')).toMatch(/^-UNKILLABLE/);
    expect(rig.info('commandstats', 'cmdstat_incr')).toMatch(/^calls=1,/);
  });

  test('when it fails, and no reply leaks into the next script', async () => {
    expect(await run("local a = redis.pcall('INCR') return setmetatable(a, nil)")).toBe(
      '-ERR Wrong number of args calling Redis command from script',
    );
    expect(await run("redis.call('SET', 'k', 'v') local x = nil return x.y")).toMatch(
      /^-ERR user_script:1: attempt to index local 'x' \(a nil value\) script: /,
    );
    expect(await run("redis.call('GET', 'k') return redis.call('GET', 'k')")).toBe('$1 v');
  });
});

describe('a reply that a script returns directly from redis.call', () => {
  test('is the same as after conversion to a Lua value and back', async () => {
    await ask(
      'SET s text',
      'SET n 12',
      'SET large 9007199254740993',
      'RPUSH l a b',
      'SET empty ""',
    );
    const replies = async (end: string) => [
      await run(`return redis.call('GET', 's')${end}`),
      await run(`return redis.call('GET', 'empty')${end}`),
      await run(`return redis.call('GET', 'nothing')${end}`),
      await run(`return redis.call('INCRBY', 'n', 0)${end}`),
      await run(`return redis.call('INCRBY', 'n', -20)${end}`),
      await run(`return redis.call('INCRBY', 'large', 0)${end}`),
      await run(`return redis.call('LRANGE', 'l', 0, -1)${end}`),
      await run(`return redis.call('PING')${end}`),
      await run(`return redis.call('LLEN', 's')${end}`),
    ];
    const atOnce = await replies('');
    expect(atOnce.slice(0, 3)).toEqual(['$4 text', '$0 ', '$-1'].map((text) => text.trimEnd()));
    await ask('SET n 12');
    const throughLua = await replies(', 1');
    expect(atOnce.map(withoutDigest)).toEqual(throughLua.map(withoutDigest));
    await ask('HELLO 3', 'SET n 12');
    const inResp3 = await replies('');
    await ask('SET n 12');
    expect(inResp3.map(withoutDigest)).toEqual((await replies(', 1')).map(withoutDigest));
  });

  test('may be large', async () => {
    await ask('SETRANGE k 300000 x');
    expect((await run("return redis.call('GET', 'k')")).length).toBe('$300001 '.length + 300_001);
  });

  test('is correct when the script is suspended and resumed', async () => {
    const source =
      "for i = 1, 3000000 do end redis.call('SET', 'k', 'v') return redis.call('GET', 'k')";
    client.send(`EVAL "${source}" 0`);
    let text = '';
    for (let i = 0; i < 5000 && text === ''; i++) {
      await rig.settle();
      text = client.taken();
    }
    expect(text).toBe('$1 v');
  });
});

test('redis.sha1hex hashes long strings correctly across chunk boundaries', async () => {
  const digest = (length: number) => run(`return redis.sha1hex(string.rep('x', ${length}))`);
  for (const length of [0, 10, 65_536, 65_537, 1_000_000]) {
    const expected = createHash('sha1').update('x'.repeat(length)).digest('hex');
    expect(await digest(length)).toBe(`$40 ${expected}`);
  }
  expect(await run('return redis.sha1hex()')).toMatch(
    /^-ERR wrong number of arguments script: \w+, on @user_script:1.$/,
  );
});

function withoutDigest(reply: string): string {
  return reply.replace(/script: \w+/, '');
}

test('an error in a library function reports the line of the call', async () => {
  for (const [source, message] of [
    ['table.sort({true, false})', 'attempt to compare two boolean values'],
    [
      'local t = setmetatable({}, {__tostring = 5}) local s = tostring(t)',
      'attempt to call a number value',
    ],
  ]) {
    expect(await run(source!)).toMatch(
      new RegExp(`^-ERR ${message} script: \\w+, on @user_script:1.$`),
    );
  }
});

describe.each([
  ['direct code', ''],
  ['generators', 'tostring({})'],
])('closures that later runs of a script reuse in %s', (_form, first) => {
  test.each([
    ['an argument', 'local x = ARGV[1] local function f() return x end'],
    [
      'a function that captures an argument',
      'local x = ARGV[1] local function g() return x end local function f() return g() end',
    ],
    [
      'one of two library functions',
      "local case = ARGV[1] == 'a' and string.lower or string.upper local function f() return case('a') end",
    ],
    [
      'one of two reused functions',
      "local function a() return 'a' end local function b() return 'A' end " +
        "local g = ARGV[1] == 'a' and a or b local function f() return g() end",
    ],
    [
      'a function with state',
      "local g = string.gmatch(ARGV[1], '.') local function f() return g() end",
    ],
    [
      'itself and an argument',
      'local x = ARGV[1] local function f(n) if n then return x end return (f(1)) end',
    ],
  ])('see the values of the current run if the upvalue is %s', async (_what, source) => {
    for (const arg of ['a', 'a', 'A', 'A', 'a']) {
      expect(await run(`${first} ${source} return f()`, `0 ${arg}`)).toBe(`$1 ${arg}`);
    }
  });

  test('are distinct from each other and from those of a loop', async () => {
    const source =
      'local t = {[function() end] = 1, [function() end] = 1} ' +
      'for i = 1, 3 do t[function() end] = 1 end ' +
      'local function make() return function() end end t[make()] = 1 t[make()] = 1 ' +
      'local n = 0 for _ in pairs(t) do n = n + 1 end return n';
    for (let i = 0; i < 3; i++) expect(await run(`${first} ${source}`)).toBe(':7');
  });
});

test('KEYS and ARGV hold the arguments, whatever their number and length', async () => {
  for (const args of [['a', '""', 'c', 'd'.repeat(20)], ['a', 'b', 'c'.repeat(2000), 'd'], ['a']]) {
    const given = `${args.length} ${args.join(' ')} ${args.join(' ')}`;
    const text = args.join(',').replace('""', '');
    const source = "return table.concat(KEYS, ',') .. ';' .. table.concat(ARGV, ',')";
    expect(await run(source, given)).toBe(`$${2 * text.length + 1} ${text};${text}`);
  }
});
