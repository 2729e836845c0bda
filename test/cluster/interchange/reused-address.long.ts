/** A master is killed and another master restarts at its ports. The dead one's replica must keep its data. */

import { appendFileSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { describeWithRedis } from '../../support/real-redis.js';
import type { Kind } from '../../support/tcp-process.js';
import { startCluster } from './node-process.js';

const opened = new Opened();
const KEYS = 100;
const REPLICATION_USER = 'repl on >secret +psync +replconf +ping';

describeWithRedis("A replica whose master's address is reused", () => {
  test.each<[Kind, string]>([
    ['respd', 'default'],
    ['respd', 'repl'],
    ['redis', 'default'],
    ['redis', 'repl'],
  ])('keeps its shard: masters of %s, user %s', async (kind, user) => {
    const [a, b, c, replica] = await startCluster(opened, [kind, kind, kind], ['respd']);
    if (user === 'repl') {
      await a.text(`ACL SETUSER ${REPLICATION_USER}`);
      appendFileSync(b.file, `user ${REPLICATION_USER}\n`);
      await replica.text('CONFIG SET masteruser repl masterauth secret');
      await a.text('CLIENT KILL TYPE replica');
      await a.until('CLIENT LIST TYPE replica', 'user=repl');
    }
    await a.client.pipeline(Array.from({ length: KEYS }, (_, i) => ['SET', `{bar}${i}`, i]));
    expect(await a.text('WAIT 1 0')).toBe(':1');
    await b.text('SET c other');
    await b.text('SAVE');
    // Prevent an election until the replica has contacted the other node.
    await replica.text('CONFIG SET cluster-replica-no-failover yes');
    await a.close();
    await b.close();
    appendFileSync(b.file, `${/^cluster-port .*/m.exec(readFileSync(a.file, 'utf8'))![0]}\n`);
    b.port = a.port;
    await b.run();
    await replica.process.logs(
      /not syncing with it|(before sending masterauth[\s\S]*){2}|Full resync[\s\S]*Full resync/,
    );
    await replica.text('CONFIG SET cluster-replica-no-failover no');
    // Redis never flags a node as FAIL once it has lost its address, and credits it with the newcomer's epoch.
    if (kind === 'redis') await replica.text('CLUSTER FAILOVER TAKEOVER');
    await replica.until('ROLE', /^master/);
    await c.until('CLUSTER INFO', 'cluster_state:ok');
    expect(await replica.text('DBSIZE')).toBe(`:${KEYS}`);
    expect(await b.text('INFO stats')).toContain('sync_full:0');
  });
});
