/** Scripts that differ only in literals share their code, and nothing else. */
import { expect, test } from 'vitest';
import { Lua } from '../../../src/scripting/lua/lua.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

test('V8 compiles them once, unless their lines differ', () => {
  const lua = new Lua();
  const chunkOf = (source: string) => lua.compile(source, '@s', lua.globals, true).cell?.chunk;
  const first = chunkOf("return f('a', 1)");
  expect(chunkOf("return f('other', 2.5)")).toBe(first);
  expect(chunkOf("\nreturn f('a', 1)")).not.toBe(first);
});

test('each keeps its values, fields and messages, also when it needs its generator', async () => {
  const server = await opened.server({});
  const run = (source: string) => server.call('EVAL', source, 0);
  for (const n of [1, 2, 1]) {
    expect(run(`return ({ f1 = 'a', f2 = 'b' }).f${n} .. -${n}`)).toBe(`${'ab'[n - 1]}-${n}`);
    server.call('DEL', 'k');
    expect(run(`redis.call('INCRBY', 'k', ${n}) return cjson.encode({ ${n} })`)).toBe(`[${n}]`);
    expect(server.call('GET', 'k')).toBe(`${n}`);
    expect(() => run(`local v${n} return v${n}.x`)).toThrow(`attempt to index local 'v${n}'`);
  }
});
