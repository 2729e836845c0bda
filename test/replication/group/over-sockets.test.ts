/** The held output of an embedded master: real sockets, HTTP, reads in slices, and `server.call`. */
import { describe, expect, test, vi } from 'vitest';
import { Opened } from '../../support/opened.js';
import { pausedRead } from '../../support/paused-read.js';
import { until } from '../../support/wait.js';
import { ask, Visitor } from '../../web/visitor.js';

const opened = new Opened();
const HTTP = { 'http-port': 'any', 'http-write': true, 'http-token': 't' } as const;

async function pair() {
  const master = await opened.start({ 'synchronous-group': 'orders 1 2', ...HTTP });
  const replicaof = `127.0.0.1 ${master.port}`;
  const { core } = await opened.server({ 'synchronous-group': 'orders 2 2', replicaof });
  await master.run('SET k v', 'SETRANGE big 999999 x');
  const withhold = () => {
    const spy = vi.spyOn(core.replication.member!, 'acknowledge').mockReturnValue();
    return () => {
      spy.mockRestore();
      core.turn.schedule();
    };
  };
  /** Shows that the result of `start` comes only after the acknowledgment. */
  async function held<T>(start: () => Promise<T>): Promise<T> {
    const release = withhold();
    const settled = vi.fn();
    const result = start().finally(settled);
    await until(
      async () => (await master.field('group_held_bytes')) > 0 || settled.mock.calls.length > 0,
    );
    await master.run('PING', 'PING', 'PING');
    expect(settled).not.toHaveBeenCalled();
    release();
    return result;
  }
  return { held, master, server: master.server, withhold };
}

test('no byte of a large GET leaves early', async () => {
  const { held, master } = await pair();
  const reader = await opened.client(master);
  const reply = reader.exchange(['GET', 'big']);
  await held(() => new Promise((resolve) => reader.stream.once('data', resolve)));
  expect((await reply).raw).toHaveLength(1_000_012);
});

test('a client that has half-closed gets its replies, and then the end', async () => {
  const { held, master } = await pair();
  const client = await opened.client(master);
  const [{ raw }] = await held(() => {
    const replies = client.pipeline([['INCR', 'n']]);
    client.stream.end();
    return replies;
  });
  expect(String(raw)).toBe(':1\r\n');
  await client.closed();
});

test('the REST API and the web UI wait', async () => {
  const { held, server } = await pair();
  const headers = { authorization: 'Bearer t' };
  for (const path of ['/incr/n', '/get/n'])
    expect((await held(() => ask(server.httpPort!, path, { headers }))).text).toMatch(
      /"result":"?1/,
    );
  const visitor = new Visitor(server.httpPort!);
  expect((await held(() => visitor.ask('keys'))).text).toContain('big');
});

describe('a read that runs in slices', () => {
  async function midway() {
    const rig = await pair();
    rig.server.call('TS.CREATE', 's');
    for (let i = 1; i <= 5000; i++) rig.server.call('TS.ADD', 's', i, i);
    return { ...rig, resume: await pausedRead(opened, rig.server, 'TS.RANGE s - +') };
  }

  test('is confirmed again after its last slice', async () => {
    const { held, master, resume } = await midway();
    await master.run('GET k');
    expect(await held(resume)).toContain(':5000');
  });

  test('is closed when the term ends', async () => {
    const { master, resume } = await midway();
    const { reply } = resume;
    const renamed = master.run('CONFIG SET synchronous-group "renamed 1 2"');
    await expect(reply).rejects.toThrow('closed');
    await renamed;
  });
});

test('server.call does not wait, and cannot write without a term', async () => {
  const { master, server, withhold } = await pair();
  withhold();
  expect([server.call('INCR', 'n'), server.call('GET', 'n')]).toEqual([1, '1']);
  await master.run('CONFIG SET synchronous-group "renamed 1 2"');
  expect(server.call('GET', 'n')).toBe('1');
  expect(() => server.call('INCR', 'n')).toThrow('READONLY');
});
