/** Replication IDs and offsets: the primary and the secondary ID. */
import { expect, test } from 'vitest';
import { History, NO_ID } from '../../src/replication/history.js';

function make(): History {
  let made = 0;
  return new History(() => String(++made).repeat(40).slice(0, 40));
}

test('a promoted replica gets a new replication ID, and keeps the old one as its secondary ID', () => {
  const history = make();
  history.adopt('a'.repeat(40), 100);
  expect(history).toMatchObject({ offset: 100, id2: NO_ID, end2: -1 });
  history.shift();
  expect(history).toMatchObject({ id: '2'.repeat(40), id2: 'a'.repeat(40), end2: 101 });
  history.renew();
  expect(history).toMatchObject({ id: '3'.repeat(40), id2: NO_ID, end2: -1, offset: 100 });
});

test('a full sync ends the secondary ID, whose data it replaces', () => {
  const history = make();
  history.shift();
  history.adopt('a'.repeat(40), 100);
  expect(history).toMatchObject({ id2: NO_ID, end2: -1 });
});
