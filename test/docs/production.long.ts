/** Follows docs/production.md on two machines, which differ in their ports instead of their addresses. */
import { readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeCertificates } from '../support/certificates.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { blocksOf, Machine, readPage } from './machine.js';

const BLOCKS = blocksOf('production', 'backups');
const PASSWORD = /REDISCLI_AUTH=(\S+)/.exec(BLOCKS.get('configure'))[1];
const opened = new Opened();

/** Sets up the master and its replica. */
async function deploy(...lines: string[]) {
  const first = await freePort(4);
  const portOf = (host) => first + Number(host) - 1;
  const [one, two] = [1, 2].map((host) => {
    const machine = new Machine(opened, { REDISCLI_AUTH: PASSWORD });
    const httpPort = portOf(host) + 2;
    machine.configureProduction(`port ${portOf(host)}`, 'repl-diskless-sync-delay 0', ...lines);
    const follow = (...names: string[]) =>
      machine.run(
        names
          .map((name) => BLOCKS.get(name))
          .join('')
          .replace(/10\.0\.0\.(\d) 6379/g, (_, other) => `127.0.0.1 ${portOf(other)}`)
          .replace(/-h 10\.0\.0\.(\d)/g, (_, other) => `-h 127.0.0.1 -p ${portOf(other)}`)
          .replace('address=10.0.0.1', 'address=')
          .replace('8080', String(httpPort)),
      );
    const send = (command: string) => machine.run(`respd cli -e ${command}`).trim();
    expect(follow('configure')).toContain(/prints: (.*)/.exec(BLOCKS.get('configure'))[1]);
    return { machine, follow, send, httpPort, port: portOf(host) };
  });
  two.follow('replicate');
  return { one, two };
}

async function expectReplication(master, replica, value: string) {
  expect(master.send(`SET later ${value}`)).toBe('OK');
  await expect.poll(() => replica.send('GET later')).toBe(value);
  expect(master.machine.run('respd doctor')).toMatch(/^OK: .* 2 nodes checked/);
}

test.each([
  ['auto', 'yes'],
  ['auto', 'no'],
  ['restarted', 'yes'],
  ['history', 'no'],
])(
  'a restore returns both machines to the backup, with %s and appendonly %s',
  async (guard, aof) => {
    const { one, two } = await deploy(`replica-refuse-empty-master ${guard}`, `appendonly ${aof}`);
    one.send('SET a backed-up');
    one.follow('back up');
    for (const round of ['command', 'files']) {
      one.send('MSET a wrong b wrong');
      await expect.poll(() => two.send('GET a')).toBe('wrong');
      if (round === 'command') one.follow('restore');
      else {
        two.machine.run('systemctl stop respd');
        one.machine.run(`backup=$(ls /backup/*.rdb.gz)\n${BLOCKS.get('exchange the files')}`);
        two.machine.run('systemctl start respd');
        await expect.poll(() => two.send('INFO replication')).toContain('master_link_status:up');
      }
      for (const { send } of [one, two]) expect(send('--csv MGET a b')).toBe('"backed-up",NULL');
      await expectReplication(one, two, round);
    }
    one.machine.run('systemctl restart respd');
    expect(one.send('--csv MGET a later')).toBe('"backed-up","files"');
  },
);

test('pasted blocks leave the shell as it was, and a restore without a backup changes nothing', async () => {
  const { one } = await deploy();
  one.send('SET a live');
  expect(() => one.machine.run(`set +e\n${BLOCKS.get('restore')}`)).toThrow();
  const output = one.machine.run(`set +e; umask 022\n${BLOCKS.get('back up')}umask`);
  expect(output).toMatch(/\n0?022\n$/);
  expect(one.send('GET a')).toBe('live');
});

test('a new password replaces the old one, also after a restart', async () => {
  const { one, two } = await deploy();
  const [assignment, password] = /new=(\S+)/.exec(BLOCKS.get('add a password'));
  for (const step of ['add a password', 'use the password', 'remove the old password'])
    for (const { machine } of [two, one]) {
      machine.run(`${assignment}\n${BLOCKS.get(step)}`);
      if (step === 'use the password') machine.env.REDISCLI_AUTH = password;
      machine.run('systemctl restart respd');
      await expect.poll(() => two.send('INFO replication')).toContain('master_link_status:up');
    }
  await expectReplication(one, two, 'after');
  for (const { send } of [one, two]) expect(() => send(`AUTH ${PASSWORD}`)).toThrow('WRONGPASS');
});

test('old backups are deleted only after a new backup has succeeded', async () => {
  const { one } = await deploy();
  const folder = join(one.machine.root, 'backup');
  const old = 'respd-2001-01-01.rdb.gz';
  writeFileSync(join(folder, old), '');
  utimesSync(join(folder, old), 0, 0);
  one.machine.run('systemctl stop respd');
  expect(() => one.follow('back up')).toThrow();
  expect(readdirSync(folder)).toContain(old);
  one.machine.run('systemctl start respd');
  one.follow('back up');
  expect(readdirSync(folder)).toEqual([expect.stringMatching(/^respd-(?!2001).*\.rdb\.gz$/)]);
});

test('an upgrade with a planned failover keeps the data and the new roles', async () => {
  const { one, two } = await deploy();
  one.send('SET a 1');
  two.follow('upgrade');
  expect(one.follow('fail over')).toMatch(/^slave$/m);
  two.machine.run('systemctl restart respd');
  one.follow('upgrade');
  expect(two.send('GET a')).toBe('1');
  await expectReplication(two, one, 'after');
});

test('the replica replaces a lost master, which returns as its replica', async () => {
  const { one, two } = await deploy();
  await expectReplication(one, two, 'before');
  one.machine.run('systemctl stop respd');
  two.follow('promote');
  expect(two.send('GET later')).toBe('before');
  one.follow('rejoin');
  await expect.poll(() => one.send('INFO replication')).toContain('master_link_status:up');
  await expectReplication(two, one, 'after');
});

test('a replica exports each metric of the alerts', async () => {
  const { path, remove } = await makeCertificates();
  opened.keep({ close: remove });
  const { two } = await deploy();
  const files = `tls-cert-file ${path('server.crt')} tls-key-file ${path('server.key')}`;
  two.send(`CONFIG SET ${files} tls-ca-cert-file ${path('ca.crt')} tls-port ${await freePort()}`);
  const headers = { Authorization: `Basic ${btoa(`default:${PASSWORD}`)}` };
  const metrics = await (
    await fetch(`http://127.0.0.1:${two.httpPort}/metrics`, { headers })
  ).text();
  const names = readPage('production').match(/\bredis_\w+/g);
  expect(names.length).toBeGreaterThan(5);
  expect(names.filter((name) => !new RegExp(`^${name}[ {]`, 'm').test(metrics))).toEqual([]);
});
