/** `--delete`: its question, its reports, permissions and clusters. */
import { expect, test } from 'vitest';
import { Nodes } from '../../cluster/nodes.js';
import { Opened } from '../../support/opened.js';
import { cliArgs, ownCli } from '../../support/redis-cli.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const cli = ({ port }: { port: number }, line: string, answer?: string) =>
  ownCli(
    cliArgs(`-p ${port} ${line}`),
    { input: answer, isTTY: answer !== undefined },
    'respd cli',
  );
const CACHED = Object.fromEntries(Array.from({ length: 2500 }, (_, i) => [`cache:${i}`, i]));

test('without a terminal or --yes, it only shows the count and a sample', async () => {
  const server = await opened.server({ data: { ...CACHED, kept: 1 } });
  const { err, status } = await cli(server, '--delete --pattern cache:*');
  expect([status, server.call('DBSIZE')]).toEqual([1, 2501]);
  expect(err).toMatch(
    /^The pattern matches 2500 keys in database 0 of 127\S+:\n( {2}"cache:\d+"\n){10} {2}\.{3}\nNothing was deleted. Add --yes/,
  );
  expect(await cli(server, '--delete --pattern cache:* --yes')).toMatchObject({
    status: 0,
    err: expect.stringMatching(/\nDeleted 2500 keys\.\n$/),
  });
  expect(server.keys()).toEqual(['kept']);
  expect(await cli(server, '--delete --pattern cache:*')).toMatchObject({
    status: 0,
    err: expect.stringContaining('matches no key'),
  });
});

test.each([
  ['y\n', 0, []],
  ['YES\r\n', 0, []],
  ['\n', 1, ['k']],
  ['yellow\n', 1, ['k']],
  ['', 1, ['k']],
])('on a terminal, the answer %j gives status %i', async (answer, status, left) => {
  const server = await opened.server({ data: { k: 1 } });
  expect(await cli(server, '--delete --pattern k', answer)).toMatchObject({
    status,
    err: expect.stringContaining('Delete 1 key? [y/N] '),
  });
  expect(server.keys()).toEqual(left);
});

test('takes binary names and another database', async () => {
  const { ask, port } = await opened.start({}, ['SET "\\xff a" 0', 'SELECT 3', 'SET "\\xff a" 3']);
  await cli({ port }, `-n 3 --delete --quoted-pattern '"\\xff *"' --yes`);
  expect(await ask('INFO keyspace')).toMatch(/db0:keys=1(?!.*db3)/);
});

test.each([
  ['', 'exactly one pattern'],
  ['--pattern a --pattern k', 'exactly one pattern'],
  ['--pattern k more', 'no argument'],
  ['--pattern k --export -', 'mutually exclusive'],
  ['--pattern k --scan', 'mutually exclusive'],
])('--delete %s deletes nothing', async (line, reason) => {
  const server = await opened.server({ data: { k: 1 } });
  const result = await cli(server, `--yes --delete ${line}`);
  expect(result).toMatchObject({ status: 1, err: expect.stringContaining(reason) });
  expect(server.keys()).toEqual(['k']);
});

test('names the keys that the user may not delete, and stops on a replica', async () => {
  const user = 'u on >p %R~* %W~a +@read +unlink';
  const server = await opened.server({ data: { a: 1, b: 2 }, user });
  expect(await cli(server, '--user u -a p --delete --pattern * --yes')).toMatchObject({
    status: 1,
    err: expect.stringMatching(/Deleted 1 key\.\nFailed to delete 1 key:\n {2}"b": NOPERM/),
  });
  server.call('REPLICAOF', '127.0.0.1', server.port);
  expect(await cli(server, '--delete --pattern * --yes')).toMatchObject({
    status: 1,
    err: expect.stringMatching(/Deleted 0 keys.*The deletion failed.*READONLY/s),
  });
});

test('covers a whole cluster, unless slots are moving', async () => {
  const [a, b] = await nodes.masters(2);
  for (const key of ['foo', 'bar', 'kept']) await cli(a.server, `SET ${key} 1`);
  await a.ask(`CLUSTER SETSLOT 5061 MIGRATING ${b.id}`);
  expect((await cli(a.server, '--delete --pattern ??? --yes')).err).toContain('Slots are moving');
  await a.ask('CLUSTER SETSLOT 5061 STABLE');
  expect((await cli(a.server, '--delete --pattern ??? --yes')).err).toMatch(
    /2 keys in database 0 of the cluster at .*Deleted 2 keys/s,
  );
  expect([a, b].flatMap(({ server }) => server.keys())).toEqual(['kept']);
});

test('it warns on a replica', async () => {
  const master = await opened.server({ data: { k: 1 } });
  const replica = await opened.server({ replicaof: { host: '127.0.0.1', port: master.port } });
  await expect.poll(() => replica.keys()).toEqual(['k']);
  expect((await cli(replica, '--delete --pattern k')).err).toMatch(
    /^Warning: this server is a replica/,
  );
});
