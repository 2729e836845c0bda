/** Redis's redis-cli knows only database 0, so its resharding leaves the other keys on the source. */
import { expect, test } from 'vitest';
import { createCluster } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { describeWithRedisCli, ownCli, realCli } from '../../support/redis-cli.js';
import { run } from '../../support/resp-client.js';

const opened = new Opened();
/** It is in slot 0. */
const KEY = '{06S}k';

describeWithRedisCli('redis-cli --cluster reshard', () => {
  test('loses no key of another database', async () => {
    const cluster = opened.keep(await createCluster({ replicas: 0, 'cluster-databases': 4 }));
    const [source, target] = cluster.nodes.map(({ server }) => server);
    const address = `127.0.0.1:${source.port}`;
    await run(await opened.client(source), `SET ${KEY} zero`, 'SELECT 1', `SET ${KEY} one`);
    const [from, to] = [source, target].map((server) => String(server.call('CLUSTER', 'MYID')));
    const words = `reshard ${address} --cluster-from ${from} --cluster-to ${to} --cluster-slots 1`;
    const args = ['--cluster', ...words.split(' '), '--cluster-yes'];
    // Its status depends on whether the target's claim reaches the source before its own SETSLOT.
    await realCli(args);
    await expect.poll(() => source.call('CLUSTER', 'NODES')).toContain(`[0-<-${to}]`);

    const { out, status } = await ownCli(['--cluster', 'fix', address]);
    expect(status, out).toBe(0);
    const client = await opened.client(target);
    expect(await run(client, `GET ${KEY}`)).toBe('"zero"');
    expect(await run(client, 'SELECT 1', `GET ${KEY}`)).toBe('"one"');
  });
});
