/** JSON writes with `json-auto-create-deep-paths yes`. */
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { ask } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();
const start = opened.serverStarter({ 'json-auto-create-deep-paths': true });

/** The document, a command, its reply, and the document afterwards if it changes. */
const CASES: [string | null, string, string, string?][] = [
  [null, 'SET k x.y 1', '+OK', '{"x":{"y":1}}'],
  [null, 'MERGE k $.x.y null', '+OK', '{"x":{"y":null}}'],
  [null, 'MSET k $.x.y 1 k $.z 2 k $.x.y 3', '+OK', '{"x":{"y":3},"z":2}'],
  [null, 'SET k $.x.y 1 XX', 'null'],
  [null, 'SET k $.x[0].y 1', 'at the root'],
  [null, 'SET k $..x 1', 'at the root'],
  [null, 'NUMINCRBY k $.x 1', "doesn't exist"],
  ['{}', 'SET k $.x[0] 1', 'out of range'],
  ['[{},{"x":1},2]', 'SET k $[*].x 3', '+OK', '[{"x":3},{"x":3},2]'],
  ['[{},{"x":1},2]', 'SET k $[*].x 3 NX', '+OK', '[{"x":3},{"x":1},2]'],
  ['[{},{"x":{"y":1}}]', 'MERGE k $[*].x {}', '+OK', '[{"x":{}},{"x":{"y":1}}]'],
  ['{"x":[{"n":4},{}]}', 'NUMINCRBY k $..n 1', '[1,5,1]', '{"x":[{"n":5},{"n":1}],"n":1}'],
  ['[{},{"x":0}]', 'ARRAPPEND k $[0,1,0].x 7', '[:1 null-bulk :2]', '[{"x":[7,7]},{"x":0}]'],
  ['[{}]', 'STRAPPEND k $[?(!@.x)].x "ab"', '[:2]', '[{"x":"ab"}]'],
  ['{}', 'ARRINSERT k x.y 0 7', ':1', '{"x":{"y":[7]}}'],
  ['{}', 'ARRINSERT k $.x 1 7', '[]'],
  ['{}', 'NUMMULTBY k $.x 2', '[]'],
  ['{}', 'NUMINCRBY k $.x.y true', 'bad input'],
  ['{}', `SET k $${'.x'.repeat(127)} 1`, '+OK', `${'{"x":'.repeat(127)}1${'}'.repeat(127)}`],
  ['{}', `SET k $${'.x'.repeat(128)} 1`, 'recursion limit'],
  ['{}', `MSET k $${'.x'.repeat(128)} 1`, 'null'],
  ['{}', `ARRAPPEND k $${'.x'.repeat(126)} []`, 'recursion limit'],
];

test('each command creates what it can, or changes nothing', async () => {
  const server = await start();
  const client = await opened.client(server);
  for (const [before, line, reply, after = before] of CASES) {
    server.call('DEL', 'k');
    if (before !== null) server.call('JSON.SET', 'k', '$', before);
    expect.soft(await ask(client, `JSON.${line}`), line).toContain(reply);
    expect.soft(server.call('JSON.GET', 'k'), line).toBe(after);
  }
});

test('JSON.SET agrees with a model, also in a large document', async () => {
  const server = await start();
  const redis = await createClient({ url: server.url }).connect();
  opened.keep({ close: () => redis.destroy() });
  type Tree = { [name: string]: Tree | string };
  const model: Tree = {};
  const below = seeded(4);
  for (let i = 0; i < 150; i++) {
    const names = Array.from({ length: 2 + below(4) }, () => `n${below(6)}`);
    const value = 'x'.repeat(below(20_000));
    const reply = await redis.json.set('k', `$.${names.join('.')}`, value);
    let at: Tree | string = model;
    for (const name of names.slice(0, -1)) if (typeof at === 'object') at = at[name] ??= {};
    if (typeof at === 'object') at[names.at(-1)!] = value;
    expect(reply).toBe(typeof at === 'object' ? 'OK' : null);
  }
  expect(await opened.redis(server).call('JSON.GET', 'k')).toBe(JSON.stringify(model));
});
