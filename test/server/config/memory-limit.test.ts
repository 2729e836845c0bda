import { expect, test } from 'vitest';
import { fittingMaxmemory } from '../../../src/server/config/advice.js';
import { machineMemory } from '../../../src/server/config/machine-memory.js';
import { rewriteConfigText } from '../../../src/server/config/rewrite.js';
import { makeConfig } from './memory-files.js';

test('maxmemory auto is reported in bytes, and rewritten as auto until a size is set', () => {
  const bytes = fittingMaxmemory(machineMemory().usableBytes);
  const config = makeConfig();
  const set = (text: string) => config.set([['maxmemory', text]], { isLocal: true });
  config.load('maxmemory', ['AUTO']);
  expect(config.textOf('maxmemory')).toBe(String(bytes));
  expect(rewriteConfigText('', config)).toContain('maxmemory auto\n');
  set('6mb');
  expect(rewriteConfigText('', config)).toContain('maxmemory 6mb\n');
  expect(set('auto')).toEqual({ changed: ['maxmemory'] });
  expect(config.values.maxmemory).toBe(bytes);
});
