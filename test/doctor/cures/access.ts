/** The cures for passwords, certificates and users. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { stop } from '../../scenarios/servers.js';
import { freePort } from '../../support/ports.js';
import { text } from '../../support/resp-client.js';
import { certificate } from '../harness.js';
import type { Case, Cure } from './cure.js';
import { type Scene, withSentinels } from './scene.js';

/** An address for documentation, which the server cannot bind. */
export const PUBLIC = 'bind 127.0.0.1 -192.0.2.1';
const OPEN = [PUBLIC, 'protected-mode no'];
const PASSWORD = { PASSWORD: 'pw', NAME: 'm' };

/** Every connection is made again after each step, as it could be by accident. */
async function setPassword(cure: Cure, scene: Scene): Promise<void> {
  const { nodes, sentinels } = scene;
  cure.says('First let all clients log in as the user default');
  scene.worker.password = 'pw';
  const steps = [
    ['CONFIG SET masteruser', nodes],
    ['CONFIG SET masterauth', nodes],
    ['SENTINEL SET', sentinels],
    ['CONFIG SET requirepass', nodes],
  ] as const;
  const places = steps.map(([start]) => cure.text.indexOf(start));
  expect(places).toEqual(places.toSorted((a, b) => a - b));
  for (const [start, all] of steps)
    for (const node of all) {
      await cure.send(start, PASSWORD, [node]);
      await scene.reconnectAll();
    }
  scene.args = ['-a', 'pw'];
  for (const node of nodes) await node.text('CLIENT KILL TYPE normal');
  for (const each of sentinels) await each.until('SENTINEL MASTER m', / flags master /);
  await cure.send('CONFIG REWRITE', {}, nodes);
  if (cure.text.includes('ACL SAVE')) await cure.send('ACL SAVE', {}, nodes);
  await scene.whilePaused(() => scene.expectLinked());
  await stop(scene.replica);
  await scene.replica.run();
  expect(await text(await scene.servers.opened.client(scene.replica), 'PING')).toContain('NOAUTH');
}

function renewal(finding: string, from: number, to: number): Case {
  return {
    finding,
    about: `valid from day ${from} to day ${to}`,
    async cause(scene) {
      const file = join(scene.servers.opened.folder(), 'server.pem');
      writeFileSync(file, await certificate(from, to));
      const port = await freePort();
      const files = `tls-cert-file ${file} tls-key-file ${file}`;
      await scene.master.text(`CONFIG SET ${files} tls-auth-clients no tls-port ${port}`);
      scene.target = { port };
      scene.args = ['--single', '--cacert', file, '--sni', 'localhost'];
      return file;
    },
    async follow(cure, { master }, file) {
      cure.says('Replace the certificate');
      writeFileSync(file, await certificate(-1, 90));
      await cure.send('CONFIG SET tls-cert-file', { FILE: file }, [master]);
    },
  };
}

export const ACCESS: readonly Case[] = [
  { finding: 'warning no-password', about: 'with a replica', lines: OPEN, follow: setPassword },
  {
    finding: 'warning no-password',
    about: 'with a line for the default user, as CONFIG REWRITE writes it',
    lines: [...OPEN, 'user default on nopass ~* &* +@all'],
    follow: setPassword,
  },
  {
    finding: 'warning no-password',
    about: 'with an ACL file',
    async deployment(scene) {
      const withFile = () => {
        const file = join(scene.servers.opened.folder(), 'users.acl');
        writeFileSync(file, 'user default on nopass ~* &* +@all\n');
        return `aclfile ${file}`;
      };
      scene.master = await scene.start(withFile());
      scene.replica = await scene.start(withFile(), `replicaof 127.0.0.1 ${scene.master.port}`);
    },
    lines: OPEN,
    follow: setPassword,
  },
  {
    finding: 'warning no-password',
    about: 'under Sentinels',
    deployment: withSentinels,
    lines: OPEN,
    follow: setPassword,
  },
  {
    finding: 'warning no-password',
    about: 'of the Sentinels themselves',
    deployment: withSentinels,
    cause(scene) {
      scene.disguise = { address: '192.0.2.1:26379' };
    },
    async follow(cure, scene) {
      const steps = ['CONFIG SET sentinel-user', 'CONFIG SET sentinel-pass'].map(
        (words) => `SENTINEL ${words}`,
      );
      for (const start of [...steps, 'ACL SETUSER', 'SENTINEL FLUSHCONFIG'])
        await cure.send(start, PASSWORD, scene.sentinels);
      scene.args = ['-a', 'pw'];
      const [first, second] = scene.sentinels;
      await second.close();
      await second.run();
      expect(await second.text('PING')).toContain('NOAUTH');
      await second.text('AUTH pw');
      for (const each of [first, second]) await each.until('SENTINEL CKQUORUM m', 'OK 3 usable');
    },
  },
  {
    finding: 'warning no-masterauth',
    about: 'a password that was set without it',
    only: 'respd',
    async cause(scene) {
      for (const node of scene.nodes) await node.text('CONFIG SET requirepass pw');
      [scene.worker.password, scene.args] = ['pw', ['-a', 'pw']];
    },
    async follow(cure, scene) {
      expect(cure.findings).toMatchObject([{ node: scene.replica.address }]);
      await cure.send('CONFIG SET masterauth', PASSWORD);
      await scene.reconnectAll();
    },
  },
  renewal('warning certificate', -87, 3),
  renewal('critical certificate', -90, -1),
  {
    finding: 'notice users-differ',
    about: 'another password on the replica',
    async cause({ nodes }) {
      for (const node of nodes) await node.text(`ACL SETUSER app on >${node.port} ~app:* +@read`);
    },
    async follow(cure, { master, replica }) {
      expect(cure.findings[0].figures.names).toBe('app');
      const [, RULES] = /user app (.*?) user /.exec(await master.text(cure.command('ACL LIST')));
      await cure.send('ACL SETUSER', { NAME: 'app', RULES }, [replica]);
    },
  },
];
