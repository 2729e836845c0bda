/** Table keys that are too long for V8 to hash. */
import { expect, test, vi } from 'vitest';
import { isLongKey } from '../../src/datastructs/long-keys.js';
import { LuaRig } from './lua-rig.js';

test('they are set, removed and found without becoming keys of a Map', () => {
  const set = vi.spyOn(Map.prototype, 'set');
  const result = new LuaRig().run(`
    local t, long, sum = {}, string.rep('x', 17000), 0
    for i = 1, 200 do t[long .. i] = i t[long .. (i - 20)] = nil end
    for key in pairs(t) do sum = sum + t[key] end
    return sum, t[long .. 180], t[long .. 181]`);
  const long = set.mock.calls.filter(([key]) => isLongKey(key));
  set.mockRestore();
  expect([result, long.length]).toEqual(['3810 nil 181', 0]);
});
