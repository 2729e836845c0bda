/** The compiler accepts whatever the parser does, and its work is linear in a program's length. */
import { expect, test } from 'vitest';
import { Output } from '../../src/lua/generate/output.js';
import { writeChunk } from '../../src/lua/generate/statements.js';
import { Chunk } from '../../src/lua/site.js';
import { parse } from '../../src/lua/syntax/parser.js';
import { LuaRig } from './lua-rig.js';

const LOCALS = `local a, s, t = 1, tonumber('1'), { v = 1 } t.t = t t[1] = t
  local function f() return f end local function id(...) return ... end t.m = id `;

/** The size of the largest frame, and how often the generator has asked for the type of `a`. */
function costOf(source: string): { temporaries: number; questions: number } {
  const { main } = parse(LOCALS + source, '');
  let questions = 0;
  Object.defineProperty(main.body[0].variables[0], 'isNumber', { get: () => ++questions > 0 });
  const out = new Output(new Chunk('', '', ''));
  writeChunk(out, main, { isFramed: false, isScript: false, isDirect: false, isTraced: false });
  return { temporaries: new Set(out.code.match(/\$\d+/g)).size, questions };
}

test.each([
  ['return f', '()', ' == f', 3000, 'true'],
  ['return t', ':m().t[a]', '.v', 1000, '1'],
  ['return a', ' + a', '', 12_000, '12001'],
  ['return s', ' - a', '', 3000, '-2999'],
  ['return a', ' ~= a', '', 5000, 'true'],
  ['return (a', ' and a', ') + 1', 12_000, '2'],
  ['return (1', ' + 1', ' and a) + 1', 20_000, '2'],
  ['return #{ (function() return 0', ', t.v', ', id(1, 2) end)() }', 300, '303'],
  ['local x = 5', ', f()', ' return x', 300, '5'],
  ['s, t = 5', ', f()', ' return s', 300, '5'],
])('a chain has no limit: %s%s…', (start, link, end, count, result) => {
  const source = start + link.repeat(count) + end;
  expect(new LuaRig().run(LOCALS + source)).toBe(result);
  const { questions, temporaries } = costOf(source);
  expect(temporaries).toBeLessThan(10);
  expect(questions).toBeLessThan(5 * count);
});

test.each([
  ['return ', 'id(', '1', ') * 1 + 1 < 3 and 1 or 2'],
  ['return ', 't[', '1', '].v'],
  ['return #', '{', '', '}'],
  ['return ', 's ^ ', 's', ''],
  ['', 'if not s then elseif s then ', 'return 1', ' end'],
  ['', 'while s do ', 'return 1', ' end'],
  ['', 'local function g() ', 's = 1 return s', ' end return g()'],
])('nesting is limited only by the parser: %s%s…', (start, open, middle, close) => {
  const nested = (depth: number) =>
    LOCALS + start + open.repeat(depth) + middle + close.repeat(depth);
  expect(new LuaRig().run(nested(194))).toBe('1');
  expect(new LuaRig().compileError(nested(195))).toContain('too many syntax levels');
});
