/** A client of `synchronous-port` on a member that is not the master: its rights, its limits and its data. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectTls } from 'node:tls';
import { describe, expect, type TestContext, test } from 'vitest';
import { type Certificates, makeCertificates } from '../support/certificates.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';
import { ask, encodeCommand, plain, RespClient, text } from '../support/resp-client.js';
import { connectTo } from '../support/server-process.js';
import { until } from '../support/wait.js';
import { Deployment, PASSWORD, type Setup } from './deployment.js';
import { restartGently } from './faults.js';
import { GROUP_PORT, type Host } from './host.js';
import { PRIVATE_NETWORK } from './network.js';
import { openRoutes } from './routes.js';

const opened = new Opened();

const NEAR = { ip: '127.0.2.1' };
/** It is not on the loopback, as far as a server can tell. */
const FAR = { ip: '192.0.2.1' };
const MB = 1024 * 1024;

async function start(context: TestContext, options: Partial<Setup> = {}) {
  const setup = { title: context.task.name, isGroup: true, elects: true, clients: [], ...options };
  const deployment = await Deployment.start(opened, context, setup);
  const { machines, rig } = deployment;
  rig.network.addAddresses([FAR]);
  const pathOf = await openRoutes(opened, rig, [NEAR, FAR], GROUP_PORT);
  const machine = await deployment.settle();
  const [member, third] = machines.filter((one) => one !== machine).map(({ server }) => server);
  const connect = async (host: Host, from = FAR) =>
    opened.keep(await connectTo(pathOf(from, host)));
  const logIn = async (host: Host) => {
    const client = await connect(host);
    expect(await ask(client, `AUTH ${PASSWORD}`)).toBe('+OK');
    return client;
  };
  return { connect, deployment, logIn, machine, master: machine.server, member, pathOf, third };
}

const numberOf = async (host: Host, field: string) => infoNumber(await host.text('INFO'), field);

/** @param name of the client's certificate, if it has one */
async function connectWithTls(path: string, certificates: Certificates, name?: string) {
  const read = (file: string) => readFileSync(certificates.path(file));
  const own = name && { cert: read(`${name}.crt`), key: read(`${name}.key`) };
  const socket = connectTls({ path, servername: 'localhost', ca: read('ca.crt'), ...own });
  await once(socket, 'secureConnect');
  return opened.keep(new RespClient(socket));
}

describe.skipIf(lacks(PRIVATE_NETWORK))('a forwarded client', () => {
  test("has only its own user's rights, and its own address", async (context) => {
    const lines = ['user reader on >secret ~open:* +get +acl|whoami'];
    const { connect, master, member } = await start(context, { lines });
    const script = [
      ['GET open:a', /^-NOAUTH/],
      ['AUTH reader wrong', /^-WRONGPASS/],
      ['AUTH reader secret', /^\+OK/],
      ['ACL WHOAMI', /reader/],
      ['GET closed', /^-NOPERM/],
      ['SET open:a 1', /^-NOPERM/],
      ['SENTINEL FAILOVER mymaster', /^-NOPERM/],
      ['REPLCONF group-forward v=1&addr=127.0.0.1:1&laddr=127.0.0.1:2&local=1', /^-NOPERM/],
      ['RESET', /^\+RESET/],
      ['GET open:a', /^-NOAUTH/],
    ] as const;
    for (const host of [master, member]) {
      await master.text('ACL LOG RESET');
      const client = await connect(host);
      for (const [request, reply] of script)
        expect(await ask(client, request), request).toMatch(reply);
      const addresses = `addr=${FAR.ip}:\\d+ laddr=${host.ip}:${GROUP_PORT} `;
      expect(await master.text('CLIENT LIST')).toMatch(new RegExp(addresses));
      const logged = (await master.text('ACL LOG')).match(/ addr=[^:]+/g);
      expect(logged).toEqual(Array(5).fill(` addr=${FAR.ip}`));
      await master.until(`CLIENT KILL LADDR ${host.ip}:${GROUP_PORT}`, ':1');
      await client.closed();
    }
  });

  test('is local only if it is on the loopback', async (context) => {
    const lines = ['requirepass ""', 'enable-debug-command local'];
    const { connect, master, member } = await start(context, { lines });
    for (const host of [master, member]) {
      expect(await ask(await connect(host, NEAR), 'DEBUG SLEEP 0')).toBe('+OK');
      expect(await ask(await connect(host, FAR), 'DEBUG SLEEP 0')).toMatch(
        /^-ERR DEBUG command not/,
      );
    }
    // Either server's protected mode is enough.
    for (const guarded of [master, member]) {
      await guarded.until('CONFIG SET protected-mode yes', '+OK');
      const refusal = await (await connect(member, FAR)).nextOutOfBand();
      expect(plain(refusal.reply)).toMatch(/^DENIED/);
      expect(await ask(await connect(member, NEAR), 'SET k v')).toBe('+OK');
      await guarded.until('CONFIG SET protected-mode no', '+OK');
    }
  });

  test("is the user that its certificate names, and never the member's", async (context) => {
    const certificates = await makeCertificates();
    opened.keep({ close: certificates.remove });
    const lines = [
      'tls-auth-clients-user CN',
      'user client on ~open:* +set +acl|whoami',
      'user server on ~* &* +@all',
    ];
    const { deployment, master, member, pathOf } = await start(context, { certificates, lines });
    const connect = (host: Host, name?: string) =>
      connectWithTls(pathOf(FAR, host), certificates, name);
    for (const host of [master, member]) {
      const client = await connect(host, 'client');
      expect(await text(client, 'ACL WHOAMI')).toBe('client');
      expect(await ask(client, 'SET open:a 1')).toBe('+OK');
      expect(await ask(client, 'SET closed 1')).toMatch(/^-NOPERM/);
      for (const name of [undefined, 'second', 'nul'])
        expect(await ask(await connect(host, name), 'ACL WHOAMI'), name).toMatch(/^-NOAUTH/);
      const stranger = connect(host, 'stranger').then((one) => ask(one, 'ACL WHOAMI'));
      await expect(stranger).rejects.toThrow();
    }
    await master.close();
    await deployment.outlast(deployment.machines.find(({ server }) => server === master)!);
    for (const host of deployment.rig.except(master))
      expect(await text(await connect(host, 'client'), 'ACL WHOAMI')).toBe('client');
  });

  test('counts toward maxclients on both servers, unlike a member', async (context) => {
    const { connect, deployment, logIn, master, member, third } = await start(context);
    const operators = await Promise.all([master, member].map((host) => host.connect()));
    const [ofMaster, ofMember] = operators.map((client) => opened.keep(client));
    const fill = async (host: Host) => {
      const admitted: RespClient[] = [];
      for (;;) {
        const client = await connect(host);
        const reply = await ask(client, `AUTH ${PASSWORD}`).catch(() =>
          plain(client.outOfBand[0].reply),
        );
        if (reply !== '+OK') {
          expect(reply).toMatch(/ERR max number of clients reached/);
          return admitted;
        }
        expect(admitted.push(client)).toBeLessThan(20);
      }
    };
    const first = await logIn(member);
    await ask(ofMember, 'CONFIG SET maxclients 10');
    expect(await fill(member)).not.toEqual([]);
    await ask(ofMaster, 'CONFIG SET maxclients 20');
    expect(await fill(third)).not.toEqual([]);
    expect(await fill(master)).toEqual([]);
    // A member that returns gets in, although the others are full.
    await third.close();
    await fill(master);
    await third.start();
    await expect.poll(() => text(ofMaster, 'INFO')).toContain('group_acknowledging_members:2');
    await third.until('SENTINEL SENTINELS mymaster', /( flags sentinel .*){2}/);
    expect(await ask(first, 'SET k v')).toBe('+OK');
    for (const operator of operators) await ask(operator, 'CONFIG SET maxclients 1000');
    expect((await deployment.settle()).server).toBe(master);
  });

  describe.for([1, 2])('with io-threads %i', (threads) => {
    const lines = [`io-threads ${threads}`];

    test('blocks, leaves without a trace, and loses no element in a restart', async (context) => {
      const { deployment, logIn, machine, master, member, third } = await start(context, { lines });
      const block = async () => {
        const client = await logIn(member);
        const popped = text(client, 'BLPOP list 0').catch(() => 'closed');
        await master.until('INFO clients', 'blocked_clients:1');
        return { client, popped };
      };
      const served = await block();
      await ask(await logIn(third), 'RPUSH list a');
      expect(await served.popped).toBe('list a');
      (await block()).client.close();
      await master.until('INFO clients', 'blocked_clients:0');
      const dismissed = await block();
      await restartGently(machine);
      expect(await dismissed.popped).toBe('closed');
      await deployment.settle();
      await ask(await logIn(third), 'RPUSH list b');
      expect(await text(await logIn(member), 'BLPOP list 0')).toBe('list b');
    });

    test('sends and gets a large value and a long pipeline', async (context) => {
      const { logIn, member } = await start(context, { lines });
      const client = await logIn(member);
      const value = randomBytes(48 * MB);
      expect(plain(await client.send('SET', 'large', value))).toBe('OK');
      const reply = await client.send('GET', 'large');
      expect('bytes' in reply && value.equals(reply.bytes)).toBe(true);
      const count = 200_000;
      const requests = Buffer.concat(Array(count).fill(encodeCommand(['INCR', 'n'])));
      const replies = await client.request(requests, count);
      expect(replies.findIndex((one, i) => plain(one.reply) !== `:${i + 1}`)).toBe(-1);
    });

    test("that does not read fills the master's buffer, and not the member", async (context) => {
      const { logIn, master, member } = await start(context, { lines });
      const [subscriber, publisher] = [await logIn(member), await logIn(master)];
      const message = Buffer.alloc(MB / 4);
      const publish = async () => plain(await publisher.send('PUBLISH', 'news', message));
      const count = 512;
      // The messages are also in the replication stream, which costs the member some memory.
      for (let i = 0; i < count / 4; i++) await publish();
      await publisher.send('CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 0 0 0');
      await ask(subscriber, 'SUBSCRIBE news');
      subscriber.stream.pause();
      const before = await numberOf(member, 'used_memory_rss');
      for (let i = 0; i < count; i++) expect(await publish()).toBe(':1');
      expect((await numberOf(member, 'used_memory_rss')) - before).toBeLessThan(48 * MB);
      const held = /omem=(\d+)/.exec(await master.text('CLIENT LIST TYPE pubsub'))?.[1];
      expect(Number(held)).toBeGreaterThan(100 * MB);
      subscriber.stream.resume();
      for (let i = 0; i < count; i++) await subscriber.nextOutOfBand();
      // With a limit, the master gives up, and the client learns of it.
      await publisher.send('CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 8mb 0 0');
      subscriber.stream.pause();
      await until(async () => (await publish()) === ':0');
      subscriber.stream.resume();
      await subscriber.closed();
    });
  });
});

describe.skipIf(lacks(PRIVATE_NETWORK))('a master that is cut off', () => {
  test('closes the subscribers that Sentinel clients have on its own port', async (context) => {
    const { deployment, master } = await start(context);
    const subscriber = opened.keep(await master.connect());
    await ask(subscriber, 'SUBSCRIBE news');
    deployment.rig.network.drop(deployment.rig.around(master));
    await until(() => subscriber.stream.destroyed, { intervalMs: 100 });
    expect(await master.text('SENTINEL MASTERS')).toBe('');
  });
});
