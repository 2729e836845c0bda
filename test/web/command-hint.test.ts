/** The route for the console's hints. test/cli/client tests their logic. */
import { expect, it } from 'vitest';
import { Opened } from '../support/opened.js';
import { Visitor } from './visitor.js';

const opened = new Opened();

it('gives the hint and the completions of a line', async () => {
  const { httpPort } = await opened.server({ 'http-port': 'any', 'http-write': true });
  const visitor = new Visitor(httpPort);
  await visitor.ask('session');
  const ask = async (line: unknown) => (await visitor.post('command-hint', { line })).json;
  expect(await ask('hgeta')).toEqual({ hint: '', begun: 'hgeta', completions: ['hgetall '] });
  expect((await ask('HGET "a b" ')).hint).toBe('field');
  for (const line of ['HGET "open', `HGET ${'x'.repeat(20_000)}`])
    expect((await ask(line)).hint).toBe('');
  expect(await ask(1)).toEqual({ error: 'The line is missing.' });
});
