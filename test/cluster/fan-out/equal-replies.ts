/** The property test of cluster-wide queries: a cluster gives the replies of one server. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';
import { Twins, type Workload } from './twins.js';

/** Declares the tests for a workload. Call it at the top of a file. */
export function testEqualReplies(workload: Workload, queries: number): void {
  const opened = new Opened();

  async function start(masters: number, replicas: number) {
    const twins = await Twins.start(opened, { masters, replicas });
    await workload.load(twins);
    await twins.cluster.settled();
    const random = seeded(masters + replicas);
    const compare = async (count: number) => {
      let errors = 0;
      for (let i = 0; i < count; i++) {
        const reply = await twins.expectEqual(workload.query(random));
        if (Object.hasOwn(Object(reply), 'error')) errors++;
      }
      return errors;
    };
    /** Compares replies until the change is over, and a few more afterwards. */
    const during = async (change: Promise<unknown>) => {
      twins.isChanging = true;
      let isOver = false;
      const over = change.finally(() => (isOver = true));
      while (!isOver) await compare(1);
      twins.isChanging = false;
      await over;
      await compare(queries / 4);
    };
    return { twins, compare, during };
  }

  test.each([1, 3, 5])('%i shards reply as one server does', async (masters) => {
    const { compare } = await start(masters, 0);
    expect(await compare(queries)).toBeLessThan(queries / 10);
  });

  test('and so they do through failovers and both kinds of slot migration', async () => {
    const { twins, compare, during } = await start(3, 1);
    const { cluster } = twins;
    const [first, second] = cluster.masters;
    await during(twins.reshardByKey(first.server.keys().slice(0, 25), second));
    await during(cluster.failover(second));
    const [, promoted, last] = [...new Set(cluster.masters)];
    await during(twins.reshardAtomically(last, 12_000, 16_000, promoted));
    await cluster.kill(last);
    await cluster.failover(last);
    await compare(queries / 4);
  });
}
