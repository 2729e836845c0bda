// @slow
import { describe, expect, it, vi } from 'vitest';
import { LuaError } from '../../src/lua/value.js';
import { LuaRig } from './lua-rig.js';

describe('A script that runs long', () => {
  it.each([
    ['a loop', 'while true do end'],
    ['a loop within pcall', 'while true do pcall(function() while true do end end) end'],
    ['a comparator', 'table.sort({3, 1, 2}, function() while true do end end)'],
    ['a function that gsub calls', "string.gsub('x', '.', function() while true do end end)"],
    ['a coroutine', 'coroutine.wrap(function() while true do end end)()'],
    ['a metamethod', 'return setmetatable({}, {__index = function() repeat until false end}).x'],
    [
      'recursion that never ends',
      'local function f(n) f(n) f(n) return f(n) end while true do pcall(f) end',
    ],
    [
      'plain recursion',
      'local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end return fib(60)',
    ],
    [
      'a catastrophic pattern',
      "return string.find(string.rep('a', 50), string.rep('a?', 50) .. string.rep('a', 50))",
    ],
  ])('pauses and is killed in %s', (_what, source) => {
    const run = new LuaRig().start(source);
    for (let i = 0; i < 20; i++) expect(run.resume(() => true)).toBe(false);
    run.kill(new LuaError('killed', true));
    expect(run.isDone).toBe(true);
    expect(run.error?.value).toBe('killed');
    expect(run.resume()).toBe(true);
  });

  it('resumes where it was suspended', () => {
    const rig = new LuaRig();
    const run = rig.start(`
      local s = 0
      for i = 1, 300000 do s = s + i end
      return s, pcall(function() for i = 1, 300000 do s = s - i end return s end)`);
    let pauses = 0;
    while (!run.resume(() => true)) pauses++;
    expect(run.result).toEqual([45000150000, true, 0]);
    expect(pauses).toBeGreaterThan(10);
  });

  it('may build a long string by repeated concatenation', () => {
    const source = `
      local s, t = string.rep('x', 5000), string.rep('x', 5000)
      for i = 1, 20000 do s = s .. i % 10 t = i % 10 .. t end
      return #s, string.sub(s, -12), string.sub(t, 1, 12), s == string.reverse(t)`;
    expect(new LuaRig().run(source)).toBe('25000 901234567890 098765432109 true');
  });

  it('cannot catch a fatal error', () => {
    const rig = new LuaRig();
    rig.lua.globals.set(
      'die',
      rig.lua.plain('die', () => {
        throw new LuaError('final', true);
      }),
    );
    const script = 'pcall(function() coroutine.wrap(function() pcall(die) end)() end) return 1';
    expect(rig.run(script)).toBe('error: final');
  });

  it('leaves the interpreter usable after it is killed', () => {
    const rig = new LuaRig();
    const run = rig.start(
      'local function f() return pcall(function() while true do end end) end f()',
    );
    run.resume(() => true);
    run.kill(new LuaError('killed', true));
    expect(rig.run('return pcall(function() return 1 end)')).toBe('true 1');
  });
});

describe('A script that allocates memory', () => {
  /** A fake heap that grows by 20 MiB at each reading. */
  const limited = () => {
    let used = 0;
    let collected = 0;
    const rig = new LuaRig({
      memoryLimit: 64 * 1024 * 1024,
      heap: {
        used: () => (used += 20 * 1024 * 1024),
        collect: () => void collected++,
        hasRoomFor: () => true,
      },
    });
    return { rig, collected: () => collected };
  };

  it.each([
    ['one large string', "return string.rep('x', 1e9)"],
    ['strings that double', "local s = 'x' while true do s = s .. s end"],
    ['tables', 'local t = {} while true do t = {t} end'],
    ['arrays', 'local t = {} local i = 0 while true do i = i + 1 t[i] = i end'],
    ['fields', "local t = {} local i = 0 while true do i = i + 1 t['k' .. i] = i end"],
  ])('gets an error for %s', (_what, source) => {
    const { rig } = limited();
    expect(rig.run(source)).toBe('error: not enough memory');
  });

  it('is charged in full for string.rep results that it keeps', () => {
    const rig = new LuaRig({ memoryLimit: 64 * 1024 * 1024 });
    const source =
      "local t = {} for i = 1, 500 do t[i] = string.rep('y', 2 ^ 20) end return 'kept'";
    expect(rig.run(source)).toBe('error: not enough memory');
  });

  it('may catch the error, and the next script has the full limit again', () => {
    const { rig } = limited();
    expect(rig.run("return pcall(string.rep, 'x', 1e9)")).toBe('false not enough memory');
    expect(rig.run("return #string.rep('x', 1e6)")).toBe('1000000');
  });

  it.each([
    ['is not stopped for garbage', true, '1'],
    ['is stopped if a collection frees nothing', false, 'error: not enough memory'],
  ])('%s', (_title, isGarbage, result) => {
    let used = 0;
    const collect = vi.fn(() => {
      if (isGarbage) used = 0;
    });
    const heap = { used: () => (used += 20 * 2 ** 20), collect, hasRoomFor: () => true };
    const rig = new LuaRig({ memoryLimit: 64 * 2 ** 20, heap });
    expect(rig.run('for i = 1, 1e6 do local t = {i} end return 1')).toBe(result);
    expect(collect).toHaveBeenCalled();
  });

  it.each([
    ['fails', 'local t = {} while true do t = {t} end', 1],
    ['catches the error', 'return pcall(function() local t while true do t = {t} end end)', 1],
    ['is refused at its first allocation', "return string.rep('x', 1e9)", 0],
  ])('has its garbage collected, if there is much, when it %s', (_title, source, collections) => {
    let checks = 0;
    const heap = { used: () => 0, collect: vi.fn(), hasRoomFor: () => ++checks < 3 };
    const rig = new LuaRig({ memoryLimit: 64 * 2 ** 20, heap });
    expect(rig.run(source)).toContain('not enough memory');
    expect(rig.run('return 1')).toBe('1');
    expect(heap.collect).toHaveBeenCalledTimes(collections);
  });
});

describe('A long script without loops', () => {
  const times = (count: number, line: string) => `${line}\n`.repeat(count);

  it.each([
    ['statements', times(600, 'work()')],
    ['branches', times(600, 'if work() == 0 then return end')],
    ['clauses', `if false then ${times(600, 'elseif work() == 0 then')} end`],
    ['items', `return {${times(600, 'work(),')}}`],
    ['fields', `return {${times(600, 'x = work(),')}}`],
    ['a sum', `return ${times(600, 'work() +')} 0`],
    ['conditions', `return ${times(600, 'work() and')} 0`],
  ])('pauses within %s, with at most one stack trace for each pause', (_what, source) => {
    const rig = new LuaRig();
    const { lua } = rig;
    let calls = 0;
    const work = () => {
      lua.spend(1e6);
      return ++calls;
    };
    lua.globals.set('work', lua.plain('work', work));
    const traces = vi.spyOn(lua, 'place');
    const run = rig.start(source);
    for (let i = 0; i < 10; i++) expect(run.resume(() => true)).toBe(false);
    expect(calls).toBeLessThan(200);
    expect(run.pausedAt?.line).toBe(calls);
    expect(traces.mock.calls.length).toBeLessThanOrEqual(10);
    run.resume();
    expect([calls, run.error]).toEqual([600, undefined]);
  });

  const count = times(300, 'n = n + 1');
  it.each([
    ['locals', `${count} local m = n ${count} return m, n`, '300 600'],
    ['a return', `${count} if n > 0 then return nil end ${count} return n`, 'nil'],
    ['a break', `while true do ${count} if n > 600 then do break end end end return n`, '900'],
    ['varargs', `local function f(...) ${count} return n, ... end return f(1, 2)`, '300 1 2'],
    [
      'tail calls',
      `local function f() ${count} if n == 9e4 then return n end return f() end return f()`,
      '90000',
    ],
    ['a yield', `return coroutine.wrap(function() ${count} coroutine.yield(n) end)()`, '300'],
    ['the line of an error', `${count} error('x')`, 'error: user_script:301: x'],
    [
      'the levels of the stack',
      `local function f() ${count} error('x', 2) end ${count} f()`,
      'error: user_script:601: x',
    ],
  ])('keeps the meaning of %s', (_what, source, result) => {
    expect(new LuaRig().run(`local n = 0 ${source}`)).toBe(result);
  });
});

describe('A chunk that was compiled before', () => {
  const run = (source: string) => new LuaRig().run(source);

  it('is a new function, with its own upvalues and environment', () => {
    expect(
      run(`
      local source = 'local n = 0 return function() n = n + 1 return n, y end'
      local a, b = loadstring(source), loadstring(source)
      setfenv(a, {y = 'mine'})
      local f, g = a(), b()
      y = 'all'
      f() f()
      local n, mine = f()
      local m, all = g()
      return a == b, n, mine, m, all`),
    ).toBe('false 3 mine 1 all');
  });

  it('uses the chunk name that it is given this time', () => {
    expect(
      run(`
      local source = 'local t = nil return t.x'
      local function failure(name) return select(2, pcall(loadstring(source, name))) end
      return failure('=one') .. '; ' .. failure('=two') .. '; ' .. failure('=one')`),
    ).toBe(
      "one:1: attempt to index local 't' (a nil value); " +
        "two:1: attempt to index local 't' (a nil value); " +
        "one:1: attempt to index local 't' (a nil value)",
    );
  });

  it('still runs correctly when many others displace it from the cache', () => {
    expect(
      run(`
      local sum = 0
      for i = 1, 500 do sum = sum + loadstring('return ' .. i % 250)() end
      return sum, #string.rep('x = 1 ', 60000), loadstring(string.rep('x = 1 ', 200))() == nil`),
    ).toBe('62250 360000 true');
  });
});
