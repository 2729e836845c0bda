import { describe, expect, it } from 'vitest';
import { COLLECTOR_FLAGS } from '../../src/cli/collector.js';
import { INLINING_FLAG } from '../../src/cli/compiler.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';

const opened = new Opened();

describe('The garbage collector and compiler flags', () => {
  it('are all known to V8, so that startup prints no warning', () => {
    const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
    for (const flag of [...COLLECTOR_FLAGS, INLINING_FLAG.split('=')[0]]) {
      expect(known).toMatch(new RegExp(`^  ${flag.replace('--no-', '--')} `, 'm'));
    }
  });

  it('change only after a full collection if Node.js has flags, because V8 may be marking', async () => {
    const command = [
      process.execPath,
      '--max-old-space-size=128',
      '--trace-gc',
      distFile('main.js'),
    ];
    const [, server] = await opened.process(ServerProcess.other(command, opened.folder()));
    expect(server.output).toMatch(/Mark-Compact.*testing/);
  });
});
