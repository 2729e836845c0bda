import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { ask } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const LISTS = "for i = 1, 1000 do redis.call('RPUSH', ARGV[1] .. ':' .. i, 1, 2) end";
const STRINGS = "for i = 1, 1000 do redis.call('SETBIT', ARGV[1] .. '.' .. i, 8000, 1) end";
const opened = new Opened();

test.each([
  { heap: 'small', script: STRINGS },
  { heap: 'large', script: LISTS },
])(
  'a gigabyte of new strings beside a $heap heap starts few full collections',
  async ({ script }) => {
    const command = [
      process.execPath,
      '--max-old-space-size=4096',
      '--trace-gc',
      distFile('main.js'),
    ];
    const args = ['--save', '', '--list-max-listpack-size', '1'];
    const [client, server] = await opened.process(
      ServerProcess.other(command, opened.folder(), ...args),
    );
    const collections = () => server.output.split('Mark-Compact').length;
    for (let i = 0; i < 1000; i++) await client.send('EVAL', script, 0, `old${i}`);
    const before = collections();
    for (let i = 0; i < 1000; i++) await client.send('EVAL', STRINGS, 0, i);
    // V8 alone starts at least one for every third segment, which makes eleven.
    expect(collections() - before).toBeLessThan(6);
    expect(await ask(client, 'DBSIZE')).toBe(':2000000');
  },
);
