/** A stream's consumer groups after an atomic slot migration. The first master owns `bar` (slot 5061). */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { Nodes } from '../nodes.js';

const nodes = new Nodes(new Opened());

test.each([
  ['some entries are deleted', 'XDEL bar 1-0 3-0'],
  ['all entries are trimmed', 'XTRIM bar MAXLEN 0'],
  ['no entry is deleted', 'PING'],
])('keeps the pending entries and the times of consumers if %s', async (_, deletion) => {
  const [source, target] = await nodes.masters(2);
  const replica = await nodes.replicaOf(target);
  for (const request of [
    ...[1, 2, 3, 4].map((id) => `XADD bar ${id} f v`),
    ...['g', 'h'].map((group) => `XGROUP CREATE bar ${group} 0`),
    'XREADGROUP GROUP g ann COUNT 2 STREAMS bar >',
    'XREADGROUP GROUP g bob STREAMS bar >',
    'XREADGROUP GROUP h ann STREAMS bar >',
    'XNACK bar h FAIL IDS 1 3-0',
    deletion,
  ]) {
    expect(await source.ask(request)).not.toMatch(/^-/);
    source.server.advance(7);
  }
  const before = await source.ask('XINFO STREAM bar FULL');
  await source.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE ${target.id}`);
  await nodes.until(source, 'CLUSTER GETSLOTMIGRATIONS', /success|failed/);
  expect(await target.ask('XINFO STREAM bar FULL')).toBe(before);
  await replica.ask('READONLY');
  await nodes.until(replica, 'XPENDING bar g', 'bob');
  expect(await replica.ask('XINFO STREAM bar FULL')).toBe(before);
});
