/**
 * Source positions: where an error was raised, as reported to the client, and where a suspended
 * script stopped.
 */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LuaRig } from './lua-rig.js';

/** Returns the position of the error that ends a script, such as "@user_script:1". */
function placeOf(source: string): string {
  const run = new LuaRig().start(source);
  run.resume();
  const place = run.error?.place;
  return place === undefined ? 'nowhere' : `${place.source}:${place.line}`;
}

describe('An uncaught error reports its position', () => {
  it.each([
    ['if its message does', 'local x\nreturn x.y', '@user_script:2'],
    ['if it is a table', 'error({})', '@user_script:1'],
    [
      'where error was called, whatever level it names',
      'local function f()\nerror("x", 2) end\nf()',
      '@user_script:2',
    ],
    [
      'where a coroutine was resumed that has failed',
      'coroutine.wrap(function()\nerror({}) end)()',
      '@user_script:2',
    ],
    ['where there is no coroutine to yield', '\ncoroutine.yield()', '@user_script:2'],
    ['where a library refuses a key', '\nrawset({}, nil, 1)', '@user_script:2'],
    ['by the name of its chunk', "loadstring('error({})', '=name')()", '=name:1'],
    ['by the source of a chunk without a name', "loadstring('error({})')()", 'error({}):1'],
  ])('%s', (_when, source, expected) => {
    expect(placeOf(source)).toBe(expected);
  });

  it('with keys that PUC Lua folds to constants', () => {
    expect(new LuaRig().run("local t = {} t[2 ^ 53 and ('a')]()")).toBe(
      "error: user_script:1: attempt to call field 'a' (a nil value)",
    );
  });

  it('with names as C prints them, up to a zero byte', () => {
    expect(new LuaRig().run("local t = {} t['a\\0b']()")).toBe(
      "error: user_script:1: attempt to call field 'a' (a nil value)",
    );
  });
});

describe('A suspended script knows its line', () => {
  it.each([
    ['a loop', '\nwhile true do end', 2],
    ['a loop of some lines', 'local i = 0\nwhile true do\ni = i + 1\nend', 3],
    ['a loop that counts', 'local s = 0\nfor i = 1, 1e15 do\ns = s + i\nend', 2],
    ['a repeat', 'repeat\nuntil\nfalse', 3],
    [
      'a function of a library',
      '\nstring.find(string.rep("a", 50), string.rep("a?", 50) .. string.rep("a", 50))',
      2,
    ],
  ])('in %s', (_what, source, line) => {
    const run = new LuaRig().start(source);
    for (let i = 0; i < 3; i++) run.resume(() => true);
    expect(run.pausedAt?.line).toBe(line);
  });
});

describe('load', () => {
  it('gives nil and the message if its reader fails', () => {
    expect(new LuaRig().run("return load(function() error('x') end)")).toBe('nil user_script:1: x');
  });
});

it.each([
  ['return pcall(string.rep)', "false bad argument #1 to '?' (string expected, got no value)"],
  ["return pcall(function()\nerror('x') end)", 'false user_script:2: x'],
  [
    "table.sort({ 'a', 1 }, math.max)",
    "error: bad argument #2 to '?' (number expected, got string)",
  ],
  ...[
    'function()\ntype(1) return {} end',
    'function() for i = 1, 2 do\ntype(1) end return {} end',
    'setmetatable({}, { __index = function()\ntype(1) return {} end })',
  ].map((by) => [
    `string.gsub('a', 'a', ${by})`,
    'error: user_script:1: invalid replacement value (a table)',
  ]),
  [
    "local f = coroutine.wrap(function()\nerror('x') end)\nf()",
    'error: user_script:3: user_script:2: x',
  ],
])('a library error has its position without a stack trace: %j', (source, expected) => {
  const capture = vi.spyOn(Error, 'captureStackTrace');
  onTestFinished(() => capture.mockRestore());
  capture.mockClear();
  expect([new LuaRig().run(source), capture.mock.calls.length]).toEqual([expected, 0]);
});
