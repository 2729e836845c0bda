import { describe, expect, it } from 'vitest';
import { COLLECTOR_FLAGS } from '../../src/cli/collector.js';
import { INLINING_FLAG } from '../../src/cli/compiler.js';
import { execFileSync } from '../support/run-sync.js';

describe('The garbage collector and compiler flags', () => {
  it('are all known to V8, so that startup prints no warning', () => {
    const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
    for (const flag of [...COLLECTOR_FLAGS, INLINING_FLAG.split('=')[0]]) {
      expect(known).toMatch(new RegExp(`^  ${flag.replace('--no-', '--')} `, 'm'));
    }
  });
});
