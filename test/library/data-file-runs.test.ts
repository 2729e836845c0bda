/** `--data-file-runs` says when a seed runs in a folder that has been saved to. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseRunOptions } from '../../src/cli/run/options.js';
import { startControlled } from '../../src/library/controls/controlled-server.js';
import { Opened } from '../support/opened.js';

const SEED = 'XADD events * type login';
const opened = new Opened();

/** Each run leaves a key, and saves. @returns the entries and keys of the second, at its start and after RESET */
async function secondRun(seed: string, args: string) {
  const dataFile = join(opened.folder(), 'seed.redis');
  writeFileSync(dataFile, seed);
  const { plan } = parseRunOptions([
    '--dir',
    opened.folder(),
    '--data-file',
    dataFile,
    ...args.split(' '),
  ]);
  const warnings: string[] = [];
  let seen: unknown;
  for (let i = 0; i < 2; i++) {
    const host = await startControlled(plan, { onWarning: (text) => warnings.push(text) });
    const [server] = host.controller.servers;
    const state = () => `${server.call('XLEN', 'events')} ${server.keys()}`;
    const atStart = state();
    await host.controller.reset();
    seen = [atStart, state()];
    server.call('SET', 'left', 1);
    server.call('SAVE');
    await host.close();
  }
  return { seen, warnings };
}

test.each([
  ['--private --data-file-runs always', SEED, ['2 events,left', '1 events']],
  ['--private --data-file-runs always', `FLUSHALL\n${SEED}`, ['1 events', '1 events']],
  ['--appendonly yes --data-file-runs always', SEED, ['2 events,left', '1 events']],
  ['--private --data-file-runs once', `FLUSHALL\n${SEED}`, ['1 events,left', '1 events,left']],
  ['--private --appendonly yes --data-file-runs once', SEED, ['1 events,left', '1 events,left']],
  ['--appendonly yes --data-file-runs once', SEED, ['1 events,left', '1 events']],
])('%s, with the seed %j', async (args, seed, seen) => {
  expect(await secondRun(seed, args)).toEqual({ seen, warnings: [] });
});

test('without the option, the message about a skipped seed names it', async () => {
  expect((await secondRun(SEED, '--private')).warnings).toEqual([
    expect.stringMatching(/is skipped.*--data-file-runs always/),
  ]);
});

test.each([
  ['--data-file a --data-file-runs often', 'takes always or once'],
  ['--data-file-runs once', 'needs --data-file'],
])('%s is refused', (args, message) => {
  expect(() => parseRunOptions(args.split(' '))).toThrow(message);
});
