/** Sentinels and servers of respd and of Redis together, with ioredis as the application. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeCertificates } from '../../support/certificates.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { describeWithRedis } from '../../support/real-redis.js';
import { showReply } from '../../support/resp-client.js';
import { type Kind, TcpProcess } from '../../support/tcp-process.js';
import { Installation } from './installation.js';

const opened = new Opened();
const SERVERS: Kind[] = ['respd', 'redis', 'respd'];
const OURS: Kind[] = ['respd', 'respd', 'respd'];
const PATIENCE = { timeout: 60_000 };
const HELLO = '&__sentinel__:hello +client|setname +ping +publish';
const LEAST_RIGHTS = {
  serverLines: [
    `user watcher on >one ${HELLO} +client|kill +info +subscribe +multi +exec +slaveof +config|rewrite +script|kill`,
  ],
  sentinelLines: [
    'sentinel auth-user mymaster watcher',
    'sentinel auth-pass mymaster one',
    `user peer on >two ${HELLO} +sentinel|is-master-down-by-addr`,
    'sentinel sentinel-user peer',
    'sentinel sentinel-pass two',
  ],
};

describeWithRedis('Sentinels', () => {
  test.each<Kind>(['redis', 'respd'])(
    'of %s do not promote a replica that has diverged',
    async (kind) => {
      const all = await Installation.start(opened, {
        servers: OURS,
        sentinels: [kind, kind],
      });
      const [master, diverged, sound] = all.servers;
      await diverged.text('CONFIG SET replica-priority 1 replica-ignore-maxmemory no maxmemory 1');
      await master.text('CONFIG SET repl-diskless-sync-delay 1000');
      await master.text('SET a 1');
      await diverged.until('INFO replication', 'replica_diverged:1');
      await sound.until('GET a', '1');
      await master.close();
      await all.sentinels[0].until('SENTINEL GET-MASTER-ADDR-BY-NAME mymaster', `${sound.port}`);
    },
  );

  test.each<Kind[]>([
    ['respd', 'redis', 'redis'],
    ['respd', 'respd', 'redis'],
  ])(
    'of %s, %s and %s fail over a master that is partitioned, paused or killed',
    async (...sentinels) => {
      const all = await Installation.start(opened, {
        servers: SERVERS,
        sentinels,
        hasWire: true,
        ...LEAST_RIGHTS,
      });
      const redis = all.client({ failoverDetector: true });
      // ioredis drops its queued commands if it learns of a failover while connecting.
      const send = async (...words: [string, ...unknown[]]) => {
        try {
          await redis.call(...words);
        } catch (error) {
          expect(error.message).toBe('Connection is closed.');
          await expect.poll(() => redis.status).toBe('ready');
          await send(...words);
        }
      };
      const faults: ((master: TcpProcess) => unknown)[][] = [
        [() => all.wire!.cut(), () => all.wire!.repair()],
        [
          (master) => void master.process.kill('SIGSTOP'),
          (master) => void master.process.kill('SIGCONT'),
        ],
        [(master) => master.close(), (master) => master.run()],
      ];
      for (const [i, [harm, repair]] of faults.entries()) {
        const master = await all.settled();
        await send('SET', 'before', i);
        await send('WAIT', 2, 0);
        await harm(master);
        await send('SET', 'after', i);
        await repair(master);
        expect(await all.settled()).not.toBe(master);
        await master.until('MGET before after', `${i} ${i}`);
      }
      expect(all.sentinels[0].process.output).not.toContain('NOPERM');
    },
  );

  test('lose no write in a coordinated failover', async () => {
    const all = await Installation.start(opened, {
      servers: SERVERS,
      sentinels: ['respd', 'redis', 'redis'],
    });
    const redis = all.client();
    const taken: number[] = [];
    let isOver = false;
    // A closed client rejects at once: after a failure the loop would starve the event loop.
    opened.keep({ close: () => void (isOver = true) });
    const writing = (async () => {
      for (let i = 0; !isOver; i++)
        await redis.sadd('set', i).then(
          () => taken.push(i),
          () => {},
        );
    })();
    for (let i = 0; i < 2; i++) {
      const master = await all.settled();
      expect(await all.sentinels[0].text('SENTINEL FAILOVER mymaster COORDINATED')).toBe('+OK');
      expect(await all.settled()).not.toBe(master);
      await expect.poll(() => taken.length, PATIENCE).toBeGreaterThan(taken.length + 100);
    }
    isOver = true;
    await writing;
    const there = new Set(await redis.smembers('set'));
    expect(taken.filter((i) => !there.has(String(i)))).toEqual([]);
  });

  test('honor each directive of a typical sentinel.conf, and run its scripts', async () => {
    const script = join(opened.folder(), 'note it');
    writeFileSync(script, '#!/bin/sh\necho "$@" >> "$0.log"\n', { mode: 0o755 });
    const { sentinels, servers } = await Installation.start(opened, {
      servers: [...SERVERS, 'redis'],
      sentinels: OURS,
      serverLines: ['requirepass secret', 'masterauth secret'],
      sentinelLines: [
        'sentinel auth-pass mymaster secret',
        'sentinel down-after-milliseconds mymaster 5000',
        'sentinel failover-timeout mymaster 60000',
        'sentinel parallel-syncs mymaster 1',
        'sentinel announce-ip 127.0.0.1',
        `sentinel notification-script mymaster "${script}"`,
        `sentinel client-reconfig-script mymaster "${script}"`,
      ],
    });
    const [first] = sentinels;
    expect(first.process.output).toContain(
      `+monitor master mymaster 127.0.0.1 ${servers[0].port} quorum 2`,
    );
    expect(readFileSync(first.file, 'utf8')).not.toContain('parallel-syncs');
    const began = performance.now();
    await servers[0].close();
    // Two Sentinels are a quorum, and can finish the failover before the third sees the master down.
    const outputs = () => sentinels.map(({ process }) => process.output).join('');
    await expect.poll(outputs, PATIENCE).toContain('+sdown master');
    expect(performance.now() - began).toBeGreaterThan(4900);
    for (const { process } of sentinels) await process.logs(/\+switch-master/);
    const steps = sentinels.flatMap(
      ({ process }) => process.output.match(/\+elected-leader|(?<=\+slave-reconf-)\w+/g) ?? [],
    );
    expect(steps.join(' ')).toBe('+elected-leader sent inprog done sent inprog done');
    for (const line of [
      '+odown master mymaster',
      `mymaster leader start 127.0.0.1 ${servers[0].port}`,
      'mymaster observer start',
    ]) {
      await expect.poll(() => readFileSync(`${script}.log`, 'utf8'), PATIENCE).toContain(line);
    }
  });

  test('reply like Redis Sentinel, and can swap configuration files with it', async () => {
    const all = await Installation.start(opened, {
      servers: ['redis', 'redis'],
      sentinels: ['respd', 'redis'],
    });
    const requests =
      `ROLE; GET a; PUBLISH a b; SENTINEL x; SENTINEL MASTER; SENTINEL MASTER x; SENTINEL MASTERS
      SENTINEL REPLICAS mymaster; SENTINEL SENTINELS mymaster; SENTINEL GET-MASTER-ADDR-BY-NAME x; SENTINEL DEBUG
      SENTINEL DEBUG x 1; SENTINEL DEBUG ask-period 0; SENTINEL PENDING-SCRIPTS; SENTINEL RESET x*; SENTINEL INFO-CACHE x
      SENTINEL MONITOR mymaster 127.0.0.1 1 1; SENTINEL MONITOR a b 1 1; SENTINEL MONITOR a 127.0.0.1 x 1
      SENTINEL MONITOR a 127.0.0.1 99999 1; SENTINEL MONITOR a 127.0.0.1 1 0; SENTINEL MONITOR a 127.0.0.1 1 3
      SENTINEL CKQUORUM a; SENTINEL CKQUORUM mymaster; SENTINEL FAILOVER a; SENTINEL SET a quorum 0; SENTINEL SET a b c
      SENTINEL SET a notification-script x; SENTINEL SET a rename-command CONFIG x parallel-syncs 3
      SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 7 ${'x'.repeat(40)}; SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 7 ${'y'.repeat(40)}
      SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 2 7 *; SENTINEL CONFIG GET announce*; SENTINEL SIMULATE-FAILURE help`.split(
        /; |\n */,
      );
    const answers = async ({ client }: TcpProcess) =>
      (await client.pipeline(requests.map((request) => request.split(' ')))).map(({ reply }) =>
        showReply(reply).replace(/"[0-9a-f]+"/g, '"n"'),
      );
    const [ours, theirs] = all.sentinels;
    for (const sentinel of all.sentinels)
      await sentinel.until('SENTINEL REPLICAS mymaster', 'master-link-status ok');
    expect(await answers(ours)).toEqual(await answers(theirs));
    await ours.client.send('SENTINEL', 'SET', 'a', 'auth-pass', 'two "wörds" #');
    for (const sentinel of all.sentinels) {
      const id = await sentinel.text('SENTINEL MYID');
      await sentinel.close();
      await sentinel.run(sentinel === ours ? 'redis' : 'respd');
      expect(await sentinel.text('SENTINEL MYID')).toBe(id);
      expect(await sentinel.text('SENTINEL MASTER a')).toContain('parallel-syncs 3');
      expect(
        await sentinel.text(`SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 7 ${'y'.repeat(40)}`),
      ).toBe(':0 * :7');
    }
    await all.settled();
  });
});

test('A Sentinel reaches a master by hostname over TLS, logs a wrong password and serves metrics', async () => {
  const { path, remove } = await makeCertificates();
  opened.keep({ close: remove });
  const tls = {
    'tls-cert-file': path('server.crt'),
    'tls-key-file': path('server.key'),
    'tls-ca-cert-file': path('ca.crt'),
  };
  const master = await opened.server({ ...tls, 'tls-port': 'any', requirepass: 'right' });
  const httpPort = await freePort();
  const sentinel = await TcpProcess.start(opened, 'respd', [
    ...Object.entries(tls).map((words) => words.join(' ')),
    'tls-replication yes',
    `http-port ${httpPort}`,
    `sentinel monitor m localhost ${master.tlsPort} 1`,
    'sentinel auth-pass m wrong',
    'sentinel resolve-hostnames yes',
  ]);
  await sentinel.process.logs(
    /is alive, but refuses AUTH: "WRONGPASS.*Check auth-user and auth-pass/,
  );
  await sentinel.text('SENTINEL SET m auth-pass right');
  await sentinel.until('SENTINEL MASTER m', 'flags master ');
  const labels = `master_name="m",master_address="127.0.0.1:${master.tlsPort}"`;
  const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
  expect(metrics.split('\n')).toEqual(
    expect.arrayContaining([
      'redis_sentinel_masters 1',
      `redis_sentinel_master_status{${labels},master_status="ok"} 1`,
      `redis_sentinel_master_ok_sentinels{${labels}} 1`,
      `redis_sentinel_master_setting_failover_timeout{${labels}} 180000`,
    ]),
  );
});
