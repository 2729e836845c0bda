/** After a refused SELECT, the client sends no command to another database. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { cliArgs, ownCli } from '../../support/redis-cli.js';

const opened = new Opened();
const LOGIN = { requirepass: 'secret' };
const NO_SELECT = { user: ['default on nopass ~* +@all -select', 'ann on >a ~* +@all'] };

/** Databases 0 and 1 have one key each. @returns the databases that still have it */
async function run(options: object, line: string, input: string, program?: 'respd cli') {
  const server = await opened.server(options);
  for (const words of ['SET a 1', 'SET b 1', 'MOVE b 1']) server.call(...words.split(' '));
  const result = await ownCli(cliArgs(`-p ${server.port} ${line}`.trim()), { input }, program);
  return { ...result, left: String(server.call('INFO', 'keyspace')).match(/db\d/g) };
}

test.each([
  [{}, '-n 16 FLUSHDB', ''],
  [{}, '-n 16', 'FLUSHDB\nSELECT 0\nFLUSHDB\n'],
  [{}, '-a wrong -n 16 FLUSHDB', ''],
  [{}, '', 'SELECT 16\nFLUSHDB\n'],
  [LOGIN, '-n 16', 'AUTH secret\nFLUSHDB\n'],
  [NO_SELECT, '-n 1 FLUSHDB', ''],
])('%j: redis-cli %s with the input %j stops', async (options, line, input) => {
  expect(await run(options, line, input)).toMatchObject({
    status: 1,
    err: expect.stringMatching(/not sent, because SELECT \d+ has failed/),
    left: ['db0', 'db1'],
  });
});

test('a refused SELECT of the present database stops nothing', async () => {
  expect(await run(NO_SELECT, '', 'SELECT 0\nFLUSHDB\n')).toMatchObject({
    status: 0,
    left: ['db1'],
  });
});

test('respd cli stops after a refused SELECT in its input', async () => {
  const result = await run({}, '', 'SELECT 16\nFLUSHDB\n', 'respd cli');
  expect(result).toMatchObject({ status: 1, left: ['db0', 'db1'] });
});

test.each([
  [LOGIN, '-n 1', 'FLUSHDB\nAUTH secret\nFLUSHDB\n'],
  [LOGIN, '-n 1', 'HELLO 2 AUTH default secret\nFLUSHDB\n'],
  [LOGIN, '-a wrong -n 1', 'AUTH secret\nFLUSHDB\n'],
  [LOGIN, '', 'SELECT 1\nAUTH secret\nFLUSHDB\n'],
  [NO_SELECT, '-n 1', 'AUTH ann a\nFLUSHDB\n'],
  [{}, '-a needless -n 1 FLUSHDB', ''],
  [{}, '-n 16', 'SELECT 1\nFLUSHDB\n'],
])('%j: redis-cli %s with the input %j reaches database 1', async (options, line, input) => {
  expect(await run(options, line, input)).toMatchObject({ status: 0, left: ['db0'] });
});
