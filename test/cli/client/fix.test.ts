/** `--cluster fix` keeps every key. Of three masters, the first owns `bar` (slot 5061). */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Nodes } from '../../cluster/nodes.js';
import { Opened } from '../../support/opened.js';
import { cliArgs, ownCli } from '../../support/redis-cli.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const SLOT = 'CLUSTER SETSLOT 5061';
const stray = (node: number, key = '{bar}2') =>
  [`${SLOT} IMPORTING #0`, 'ASKING', `SET ${key} two`].map((command) => `${node} ${command}`);

/** @param steps each is a node's number and a command, in which `#1` is the ID of node 1 */
async function broken(steps: readonly string[]) {
  const masters = await nodes.masters(3, () => ({
    'cluster-databases': 2,
    'cluster-node-timeout': 10_000,
  }));
  for (const node of masters) await node.ask('SELECT 1');
  for (const step of ['0 SET bar one', ...steps]) {
    const command = step.slice(2).replace(/#(\d)/, (_, i) => masters[i].id);
    expect(await masters[Number(step[0])].ask(command)).toBe('+OK');
  }
  const cli = (line: string) => ownCli(cliArgs(`-c -n 1 -p ${masters[0].server.port} ${line}`));
  const fix = async (flags = '') => {
    const running = cli(`--cluster fix ${masters[0].address} ${flags}`);
    while (!(await Promise.race([running, sleep(5)])))
      for (const { server } of masters) server.advance(50);
    return running;
  };
  return { masters, cli, fix };
}

test.each([
  ['an interrupted migration', [...stray(1), `0 ${SLOT} MIGRATING #1`]],
  ['two importing nodes', [...stray(1), ...stray(2), `0 ${SLOT} MIGRATING #1`]],
  ['keys in a closed slot', [...stray(2), `2 ${SLOT} STABLE`, `0 ${SLOT} MIGRATING #1`]],
  ['uncovered slots', [...stray(1), '0 CLUSTER DELSLOTS 7 5061']],
  ['many uncovered slots', [...stray(1), '0 CLUSTER DELSLOTSRANGE 5020 5100']],
])('repairs %s', async (_, steps) => {
  const { cli, fix } = await broken(steps);
  const { out, status } = await fix('--cluster-yes');
  expect(status, out).toBe(0);
  await nodes.untilUp();
  expect((await cli('MGET bar {bar}2')).out).toBe('one\ntwo\n');
});

test('overwrites a different value only on request', async () => {
  const { cli, fix } = await broken(stray(1, 'bar'));
  expect(await fix()).toMatchObject({ status: 1, out: expect.stringContaining('- "bar"') });
  expect((await cli('GET bar')).out).toBe('one\n');
  expect((await fix('--cluster-replace')).status).toBe(0);
  expect((await cli('GET bar')).out).toBe('two\n');
});

test('leaves the slots of an unreachable master alone', async () => {
  const { fix, masters } = await broken([]);
  await nodes.stop(masters.pop()!);
  expect(await fix('--cluster-yes')).toMatchObject({
    status: 1,
    out: expect.stringContaining('1 unreachable masters'),
  });
});
