/** A plain SENTINEL FAILOVER between real processes, as the shutdown hook of a Helm chart sends it. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { describeWithRedis } from '../../support/real-redis.js';
import type { Kind, TcpProcess } from '../../support/tcp-process.js';
import { Installation, type Plan } from './installation.js';

const opened = new Opened();
const PATIENCE = { timeout: 60_000 };
const KINDS: Kind[] = ['respd', 'redis'];

/**
 * Fails over while a client writes, after `prepare` has run.
 * @returns the acknowledged writes that the new master lacks, and the leader's log
 */
async function failOver(
  kind: Kind,
  prepare: (master: TcpProcess) => Promise<unknown>,
  plan: Partial<Plan> = {},
  password?: string,
) {
  const servers = [kind, kind];
  const all = await Installation.start(opened, { servers, sentinels: ['respd', 'redis'], ...plan });
  const [master, replica] = all.servers;
  const [leader] = all.sentinels;
  const redis = all.client({ password });
  const taken: number[] = [];
  let isOver = false;
  opened.keep({ close: () => void (isOver = true) });
  const writing = (async () => {
    for (let i = 0; !isOver; i++)
      await redis.sadd('set', i).then(
        () => taken.push(i),
        () => {},
      );
  })();
  await expect.poll(() => taken.length, PATIENCE).toBeGreaterThan(100);
  await prepare(master);
  expect(await leader.text('SENTINEL FAILOVER mymaster')).toBe('+OK');
  await leader.until('SENTINEL GET-MASTER-ADDR-BY-NAME mymaster', String(replica.port));
  await expect.poll(() => redis.stream.remotePort, PATIENCE).toBe(replica.port);
  await expect.poll(() => taken.length, PATIENCE).toBeGreaterThan(taken.length + 100);
  isOver = true;
  await writing;
  expect(await master.text('ROLE').catch(() => master.text('ROLE'))).toMatch('slave');
  const there = new Set(await redis.smembers('set'));
  return { lost: taken.filter((i) => !there.has(String(i))), log: leader.process.output };
}

describeWithRedis('a plain SENTINEL FAILOVER', () => {
  test.each(KINDS)('loses no write of a %s master', async (kind) => {
    const { log, lost } = await failOver(kind, async () => {});
    expect(lost).toEqual([]);
    expect(log).not.toContain('Forcing');
  });

  test.each(KINDS)('hands over while CLIENT PAUSE WRITE holds a hello on %s', async (kind) => {
    const pause = async (master: TcpProcess) => {
      await master.text('CLIENT PAUSE 600000 WRITE');
      await master.until('CLIENT LIST', /name=sentinel-\w+-cmd .* flags=b /);
    };
    const sentinelLines = ['sentinel down-after-milliseconds mymaster 60000'];
    const { log, lost } = await failOver(kind, pause, { sentinelLines });
    expect(lost).toEqual([]);
    expect(log).not.toContain('Forcing');
  });

  const SECURED = {
    serverLines: ['requirepass secret', 'masterauth secret'],
    sentinelLines: ['sentinel auth-pass mymaster secret'],
  };

  test.each(KINDS)('is forced if a %s master has no masterauth', async (kind) => {
    const forget = (master: TcpProcess) => master.client.send('CONFIG', 'SET', 'masterauth', '');
    expect((await failOver(kind, forget, SECURED, 'secret')).log).toContain('Forcing');
  });

  test.each(KINDS)('loses no write if a %s master has a wrong masterauth', async (kind) => {
    const spoil = (master: TcpProcess) => master.text('CONFIG SET masterauth wrong');
    const { log, lost } = await failOver(kind, spoil, SECURED, 'secret');
    expect(log).toContain('Forcing');
    expect(lost).toEqual([]);
  });
});
