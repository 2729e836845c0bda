/** Export and import run in the server's process, and must not exhaust its heap. */
import { expect, it } from 'vitest';
import { HEADER } from '../../src/text/export-marks.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { ServerProcess } from '../support/server-process.js';
import { ask, Visitor } from './visitor.js';

const opened = new Opened();
const FILL = `for i = 1, 300000 do redis.call('HSETEX', 'h', 'EX', 9000, 'FIELDS', 1, i, i) end`;

it('refuses a file or a key for which the heap has no room', async () => {
  const port = await freePort();
  const env = { NODE_OPTIONS: '--max-old-space-size=128' };
  const args = ['--http-port', `${port}`, '--http-write', 'yes', '--save', ''];
  const [, server] = await opened.process(
    ServerProcess.withEnvironment(env, opened.folder(), ...args),
  );
  await server.logs(/Ready to show metrics/);
  const visitor = new Visitor(port);
  await visitor.ask('session');
  const post = async (path: string, type: string, body: string) => {
    const headers = { 'content-type': `application/${type}`, cookie: visitor.cookie };
    return (await ask(port, `/api/${path}`, { method: 'POST', headers, body })).text;
  };
  const fields = `RESTORE k 0 x REPLACE\n${'HPEXPIRE k 1 FIELDS 1 a\n'.repeat(1e6)}`;
  for (const [text, reason] of [
    ['a '.repeat(5e6), 'Line 2'],
    [fields, 'free heap'],
  ])
    expect(await post('check-import', 'octet-stream', `${HEADER}\n${text}`)).toContain(reason);
  expect((await visitor.post('command', { words: ['EVAL', FILL, '0'] })).json.text).toBe('(nil)');
  expect(await post('export', 'json', '{}')).toContain('free heap');
  expect((await visitor.post('command', { line: 'HLEN h' })).json.text).toContain('300000');
});
