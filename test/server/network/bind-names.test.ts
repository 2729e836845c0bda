/** How the names in `bind` and `http-bind` resolve to addresses. */
import { expect, it } from 'vitest';
import { addressOf } from '../../../src/server/network/listeners.js';

const SIX = { address: '::1', family: 6 };
const FOUR = { address: '127.0.0.1', family: 4 };

it.each([
  ['a name with both addresses', 'localhost', [SIX, FOUR], '127.0.0.1'],
  ['a name with an IPv6 address alone', 'localhost', [SIX], '::1'],
  ['a star', '*', [], '0.0.0.0'],
  ['a star of IPv6', '::*', [], '::'],
  ['an address', '::1', [], '::1'],
])('bind resolves %s to the address that clients use', async (_, name, known, address) => {
  expect(await addressOf(name, async () => known)).toBe(address);
});
