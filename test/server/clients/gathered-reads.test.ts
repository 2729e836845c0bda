import { afterEach, describe, expect, it, vi } from 'vitest';
import { seeded } from '../../support/seeded.js';
import { WaitingRig } from '../../support/waiting-rig.js';

const rigs: WaitingRig[] = [];

afterEach(() => Promise.all(rigs.splice(0).map((rig) => rig.close())));

async function connected(count: number) {
  const rig = new WaitingRig();
  rigs.push(rig);
  const clients = Array.from({ length: count }, () => rig.connect());
  await rig.settle();
  /** Sends one request per client, all in the same turn. @returns each client's reply */
  const together = async (...requests: string[]) => {
    for (const [i, request] of requests.entries()) clients[i]!.send(request);
    await rig.settle();
    return clients.map((client) => client.taken());
  };
  return { rig, clients, together };
}

describe('Short reads of one event-loop iteration', () => {
  it('are parsed together, run in order, and are counted individually', async () => {
    const { rig, together } = await connected(70);
    const parse = vi.spyOn(rig.server.execution.batch.reader, 'parse');
    const replies = await together(...Array<string>(70).fill('INCR n'));
    expect(replies).toEqual(replies.map((_, i) => `:${i + 1}`));
    expect(parse.mock.calls.length).toBeLessThan(5);
    expect(rig.info('stats', 'total_commands_processed')).toBe('70');
    expect(rig.server.commands.byName('incr')!.latency!.count).toBe(70);
  });

  it("do not complete one client's request with another's bytes", async () => {
    const { together } = await connected(3);
    expect(await together('PING', '*2\r\n$4\r\nECHO\r\n$4', 'PING')).toEqual([
      '+PONG',
      '',
      '+PONG',
    ]);
    expect(await together('PING', 'mine', 'PING')).toEqual(['+PONG', '$4 mine', '+PONG']);
  });

  it('give a protocol error only to the client that caused it', async () => {
    const { together } = await connected(4);
    const replies = await together('PING', 'PING', '*x', 'PING');
    expect(replies).toEqual(['+PONG', '+PONG', expect.stringContaining('Protocol error'), '+PONG']);
  });

  it('are not run for a client that was killed meanwhile', async () => {
    const { together } = await connected(4);
    const replies = await together('PING', 'CLIENT KILL ID 3', 'SET k v', 'EXISTS k');
    expect(replies).toEqual(['+PONG', ':1', '', ':0']);
  });

  it('are run for a client that has disconnected meanwhile', async () => {
    const { clients, together } = await connected(2);
    const sent = together('PING', 'SET k v');
    clients[1]!.hangUp();
    await sent;
    expect((await together('GET k'))[0]).toBe('$1 v');
  });

  it('get the same replies as when they are handled one by one', async () => {
    const requests = [
      ...['INCR n', 'GET n', 'INCR n\r\nGET n', 'SELECT 1', 'SELECT 0', 'ECHO "a b"', '', 'NOSUCH'],
      ...['MULTI', 'EXEC', '*2\r\n$4\r\nINCR\r\n$1\r\nn', `APPEND n ${'x'.repeat(300)}`, 'DEL n'],
    ];
    const random = seeded(3);
    const [one, other] = [await connected(8), await connected(8)];
    for (let round = 0; round < 60; round++) {
      const sent = one.clients.map(() => requests[random(requests.length)]!);
      const apart: string[] = [];
      for (const [i, request] of sent.entries())
        apart.push(await other.rig.ask(other.clients[i]!, request));
      expect(await one.together(...sent)).toEqual(apart);
    }
  });
});
