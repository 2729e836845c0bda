/** `--cluster-use-atomic-slot-migration` on respd, Redis and Valkey. `bar` is in slot 5061. */
import { describe, expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import {
  lacksSuccessors,
  SUCCESSORS,
  type Successor,
  startSuccessor,
} from '../../support/redis-8-valkey.js';
import { cliArgs, ownCli } from '../../support/redis-cli.js';

const opened = new Opened();
const ATOMIC = '--cluster-use-atomic-slot-migration';
const PATIENCE = { timeout: 60_000 };
const cli = (line: string, isTTY = false) => ownCli(cliArgs(line), { isTTY }, 'respd cli');
type Kind = Successor | 'respd';

async function startNode(kind: Kind) {
  const bus = await freePort();
  const { port } = await (kind === 'respd'
    ? opened.server({ 'cluster-enabled': true, 'cluster-port': bus })
    : startSuccessor(opened, kind, cliArgs(`--cluster-enabled yes --cluster-port ${bus}`)));
  const ask = async (line: string) => (await cli(`-p ${port} ${line}`)).out.trim();
  return { ask, bus, port, id: await ask('CLUSTER MYID') };
}

/** The first node has all slots. */
async function pair(first: Kind, second = first) {
  const [a, b] = [await startNode(first), await startNode(second)];
  await a.ask('CLUSTER SET-CONFIG-EPOCH 1');
  await a.ask('CLUSTER ADDSLOTSRANGE 0 16383');
  await a.ask(`CLUSTER MEET 127.0.0.1 ${b.port} ${b.bus}`);
  for (const { ask } of [a, b])
    await expect.poll(() => ask('CLUSTER INFO'), PATIENCE).toContain('cluster_state:ok');
  await a.ask('SET bar one');
  const manage = (line: string, isTTY = false) =>
    cli(`--cluster ${line} --cluster-yes 127.0.0.1:${a.port}`, isTTY);
  const reshard = (rest: string, isTTY = false) =>
    manage(`reshard --cluster-from ${a.id} --cluster-to ${b.id} --cluster-slots ${rest}`, isTTY);
  return { a, b, manage, reshard };
}

describe.skipIf(lacksSuccessors()).each(['respd', ...SUCCESSORS] as const)('on %s', (kind) => {
  test('fills a master, and empties one', async () => {
    const { a, b, manage, reshard } = await pair(kind);
    expect((await manage('rebalance')).err).toContain('--cluster-use-empty-masters');
    const filled = await manage(`rebalance --cluster-use-empty-masters ${ATOMIC}`);
    expect(filled, filled.out).toMatchObject({ status: 0, err: '' });
    expect(await b.ask('CLUSTER GETKEYSINSLOT 5061 9')).toBe('bar');
    expect(await a.ask('INFO commandstats')).not.toContain('setslot');
    expect((await reshard('1')).err).toBe('');
    expect((await reshard('1', true)).err).toContain(ATOMIC);
    const emptied = await reshard(`8190 ${ATOMIC}`);
    expect(emptied.status, emptied.out).toBe(0);
    expect(await b.ask('CLUSTER NODES')).toMatch(/myself.* 0-16383/);
  });

  test('Ctrl-C cancels a step that is stuck', async () => {
    const { a, b, reshard } = await pair(kind);
    await a.ask("SET '' slot-0");
    if (kind === 'respd') await b.ask('CLIENT PAUSE 600000 WRITE');
    else await a.ask('CONFIG SET rdb-key-save-delay 600000000');
    const running = reshard(`9 ${ATOMIC}`);
    const list = kind === 'REDIS_8_SERVER' ? 'MIGRATION STATUS ALL' : 'GETSLOTMIGRATIONS';
    await expect.poll(() => a.ask(`CLUSTER ${list}`), PATIENCE).toContain('0-8');
    process.listeners('SIGINT').at(-1)!('SIGINT');
    expect((await running).out).toMatch(/Interrupted.*\nMoved 0 of 9 slots/);
    expect(await a.ask('CLUSTER COUNTKEYSINSLOT 0')).toBe('1');
  });

  test('Ctrl-C and a failure say what has moved, and leave nothing running', async () => {
    const { a, b, manage, reshard } = await pair(kind);
    for (const { ask } of [a, b]) await ask('CONFIG SET masteruser nobody masterauth wrong');
    if (kind !== 'REDIS_8_SERVER')
      expect((await reshard(`9 ${ATOMIC}`)).out).toMatch(/failed: .*\nMoved 0 of 9 slots/);
    for (const { ask } of [a, b]) await ask("CONFIG SET masteruser '' masterauth ''");
    const running = reshard(`16000 ${ATOMIC}`);
    await expect.poll(() => b.ask('CLUSTER NODES'), PATIENCE).toMatch(/myself.* 0-/);
    process.listeners('SIGINT').at(-1)!('SIGINT');
    const { out, status } = await running;
    const [, range] = /Interrupted.*\nMoved \d+ of 16000 slots: \[(.*)\]/.exec(out) ?? [];
    expect(status).toBe(1);
    expect(await b.ask('CLUSTER NODES'), out).toMatch(new RegExp(`myself.* ${range}$`, 'm'));
    expect((await manage('check')).status).toBe(0);
    expect((await reshard(`1 ${ATOMIC}`)).status).toBe(0);
    expect(await a.ask('GET bar')).toBe('one');
  });
});

test.skipIf(lacksSuccessors([...SUCCESSORS, 'REDIS_7_2_SERVER'])).each([
  ['REDIS_7_2_SERVER', 'lacks it'],
  ['REDIS_8_SERVER', 'different kinds'],
  ['VALKEY_SERVER', 'different kinds'],
] as const)('is neither used nor suggested between respd and %s', async (kind, reason) => {
  const { reshard } = await pair('respd', kind);
  expect(await reshard(`1 ${ATOMIC}`)).toMatchObject({
    status: 1,
    out: expect.stringContaining(reason),
  });
  expect(await reshard('1', true)).toMatchObject({ status: 0, err: '' });
});
