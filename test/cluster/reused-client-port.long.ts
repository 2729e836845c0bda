/** Another process listens at a dead node's client port. It must get neither `masterauth` nor data. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { Nodes, type TestNode } from './nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const OTHER_ID = 'f'.repeat(40);

/** Replaces `dead` by a server that answers everything with `reply`. @returns the words that it receives */
async function replace(dead: TestNode, observer: TestNode, reply: string): Promise<string[]> {
  const { port } = dead.server;
  await nodes.stop(dead);
  await expect.poll(() => observer.text('CLUSTER NODES')).toContain('disconnected');
  const words: string[] = [];
  const stranger = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      words.push(
        ...String(bytes)
          .split('\r\n')
          .filter((line) => /^\w/.test(line)),
      );
      socket.write(`${reply}\r\n`);
    });
  });
  await once(stranger.listen(port, '127.0.0.1'), 'listening');
  opened.keep({ close: () => void stranger.close() });
  return words;
}

describe.each([
  ['export', (id: string) => `CLUSTER MIGRATESLOTS SLOTSRANGE 1 1 NODE ${id}`],
  ['import', () => 'CLUSTER MIGRATION IMPORT 9000 9000'],
])('a slot %s', (_, request) => {
  test.each([
    ['secret', '+OK', [], 'does not answer on the cluster bus'],
    ['', `+${OTHER_ID}`, ['CLUSTER', 'MYID'], 'Another node answers'],
    ['', '-NOPERM', ['CLUSTER', 'MYID'], 'does not answer on the cluster bus'],
  ])(
    'with masterauth "%s" fails at a stranger that answers %s',
    async (masterauth, reply, sent, why) => {
      const [a, b] = await nodes.masters(2, () => ({ masterauth }));
      const words = await replace(b, a, reply);
      await a.ask(request(b.id));
      await nodes.until(a, 'CLUSTER GETSLOTMIGRATIONS', 'state failed');
      expect(words).toEqual(sent);
      expect(await a.text('CLUSTER GETSLOTMIGRATIONS')).toContain(why);
    },
  );

  test('works for a user who may not run CLUSTER MYID', async () => {
    const [a, b] = await nodes.masters(2, () => ({ masteruser: 'mover', masterauth: 'secret' }));
    for (const node of [a, b])
      await node.ask(
        'ACL SETUSER mover on >secret +cluster|syncslots +@write +wait +echo +ping ~*',
      );
    await a.ask(request(b.id));
    await nodes.until(a, 'CLUSTER GETSLOTMIGRATIONS', 'state success');
  });
});

test("a replica sends only PING to a stranger at its master's address", async () => {
  const [master] = await nodes.masters(1);
  const replica = await nodes.replicaOf(master);
  await replica.ask('CONFIG SET masterauth secret repl-timeout 2');
  const words = await replace(master, replica, '+PONG');
  await nodes.until(replica, 'INFO replication', /master_link_down_since_seconds:\d\d/);
  expect([...new Set(words)]).toEqual(['PING']);
});
