/** Lua code outside loops is compiled to a more compact form, which must behave the same. */
import { expect, it } from 'vitest';
import { serverRig } from '../../support/server-rig.js';

const rig = serverRig();

it.each([
  ['return t.x .. t[2]', 'x!2!'],
  ['local v; for i = 1, 1 do v = t.x end; return v', 'x!'],
  ['\nlocal v = t.bad', 'user_script:2: no'],
  ['\nfor i = 1, 1 do local v = t.bad end', 'user_script:2: no'],
])('__index is the same inside and outside of loops: %j', async (code, expected) => {
  const index = "function(_, k) if k == 'bad' then error('no', 2) end return k .. '!' end";
  const script = `local t = setmetatable({}, {__index = ${index}}) ${code}`;
  expect(await rig.text('EVAL', script, '0')).toContain(expected);
});
