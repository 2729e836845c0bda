/** Logging in with a client certificate, and reloading and reporting the server's certificates. */
import { X509Certificate } from 'node:crypto';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterAll, expect, test, vi } from 'vitest';
import type { DirectiveValues } from '../../../../src/server/config/directives/index.js';
import { CertificateFiles } from '../../../../src/server/network/tls/certificate-files.js';
import { makeCertificates } from '../../../support/certificates.js';
import { infoField, infoNumber } from '../../../support/info.js';
import { Opened } from '../../../support/opened.js';
import { ask, RespClient, run } from '../../../support/resp-client.js';

const opened = new Opened();
const certificates = await makeCertificates();
afterAll(certificates.remove);
const read = (name: string) => readFileSync(certificates.path(name));

async function start(options: object) {
  const dir = opened.folder();
  cpSync(certificates.dir, dir, { recursive: true });
  const server = await opened.server({
    dir,
    clock: 'manual',
    requirepass: 'secret',
    'tls-port': 'any',
    'tls-cert-file': 'server.crt',
    'tls-key-file': 'server.key',
    'tls-ca-cert-file': 'ca.crt',
    'tls-auth-clients': 'optional',
    ...options,
  });
  const client = (name?: string) => {
    const identity = name && { cert: read(`${name}.crt`), key: read(`${name}.key`) };
    const socket = connect(server.tlsPort, '127.0.0.1', { ca: read('ca.crt'), ...identity });
    return opened.keep(new RespClient(socket));
  };
  return { client, dir, server, info: () => String(server.call('INFO')) };
}

test.each([
  ['cn', 'client'],
  ['uri', 'spiffe://test/client'],
])('the %s of a certificate names the user, who must be enabled', async (field, user) => {
  const { client, info, server } = await start({});
  for (const name of [user, 'quoted', 'stranger'])
    server.call('ACL', 'SETUSER', name, 'on', '+acl');
  expect(await ask(client('client'), 'ACL WHOAMI')).toMatch(/^-NOAUTH/);
  await run(client(), 'AUTH secret', `CONFIG SET tls-auth-clients-user ${field}`);
  expect(await ask(client('client'), 'ACL WHOAMI')).toBe(`"${user}"`);
  expect(await ask(client('client'), 'GET k')).toMatch(/^-NOPERM/);
  await expect(ask(client('stranger'), 'ACL WHOAMI')).rejects.toThrow();
  server.call('ACL', 'SETUSER', user, 'off');
  for (const name of [undefined, 'second', 'client'])
    expect(await ask(client(name), 'ACL WHOAMI')).toMatch(/^-NOAUTH/);
  expect(infoNumber(info(), 'acl_access_denied_tls_cert')).toBe(2);
  expect(await run(client(), 'AUTH secret', 'ACL LOG 1')).toContain('"reason" "tls-cert"');
});

test.each(['cn', 'uri'])(
  'a NUL does not end the %s of a certificate (Valkey 4577)',
  async (field) => {
    const { client, server } = await start({ 'tls-auth-clients-user': field });
    for (const name of ['client', 'spiffe://test/client'])
      server.call('ACL', 'SETUSER', name, 'on', '+acl');
    expect(await ask(client('nul'), 'ACL WHOAMI')).toMatch(/^-NOAUTH/);
  },
);

test('TLS clients with pending input can kill each other (CVE-2026-56684)', async () => {
  const { client } = await start({});
  const pair = [client(), client()];
  for (const each of pair) await ask(each, 'AUTH secret');
  const requests = `CLIENT KILL TYPE normal\r\n${'PING\r\n'.repeat(5000)}`;
  const ends = await Promise.allSettled(pair.map((each) => each.request(requests, 5001)));
  expect(ends.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
});

test.each([
  [3, 'second'],
  [60, 'server'],
  [0, 'server'],
])(
  'with tls-auto-reload-interval %i, INFO soon shows the %s certificate',
  async (seconds, name) => {
    const { dir, info, server } = await start({ 'tls-auto-reload-interval': seconds });
    server.advance(1000);
    for (const type of ['crt', 'key'])
      cpSync(join(dir, `second.${type}`), join(dir, `server.${type}`));
    server.advance(5000);
    const { serialNumber, validTo } = new X509Certificate(read(`${name}.crt`));
    expect(infoField(info(), 'tls_server_cert_serial')).toBe(serialNumber);
    const leftMs = Date.parse(validTo) - infoNumber(info(), 'server_time_usec') / 1000;
    expect(infoNumber(info(), 'tls_server_cert_expires_in_seconds')).toBeCloseTo(leftMs / 1000, -1);
    expect(infoField(info(), 'tls_client_cert_serial')).toBe('none');
  },
);

test('the background check reports only a change, and runs once at a time', async () => {
  const dir = opened.folder();
  const values = { dir, 'tls-cert-file': 'server.crt' } as DirectiveValues;
  const files = new CertificateFiles();
  const onDifference = vi.fn();
  cpSync(certificates.path('server.crt'), join(dir, 'server.crt'));
  files.see(values);
  await files.poll(values, onDifference);
  expect(onDifference).not.toHaveBeenCalled();
  cpSync(certificates.path('server.key'), join(dir, 'server.crt'));
  await Promise.all([files.poll(values, onDifference), files.poll(values, onDifference)]);
  expect(onDifference).toHaveBeenCalledOnce();
});

/** A server whose `login` opens a TLS connection to another, and gives the name it has shown. */
async function startCaller(options: object = {}) {
  const target = await start({ 'tls-auth-clients-user': 'cn' });
  for (const name of ['server', 'second']) target.server.call('ACL', 'SETUSER', name, 'on');
  const { dir, server } = await start({ port: 0, 'tls-cluster': true, ...options });
  const admin = await opened.client(server);
  await run(admin, 'AUTH secret', 'SET k v');
  const login = async () => {
    target.server.call('CLIENT', 'KILL', 'TYPE', 'normal');
    const reply = await ask(admin, `MIGRATE 127.0.0.1 ${target.server.tlsPort} k 0 1000`);
    return /NOPERM User (\w+)/.exec(reply)?.[1] ?? reply;
  };
  return { admin, dir, login, server };
}

test('outgoing connections keep the loaded certificate until a renewal is complete', async () => {
  const { admin, dir, login, server } = await startCaller();
  cpSync(join(dir, 'second.crt'), join(dir, 'server.crt'));
  expect(await login()).toBe('server');
  server.advance(11_000);
  expect(await login()).toBe('server');
  cpSync(join(dir, 'second.key'), join(dir, 'server.key'));
  server.advance(11_000);
  expect(await login()).toBe('second');
  cpSync(certificates.dir, dir, { recursive: true });
  await run(admin, 'CONFIG SET tls-cert-file server.crt');
  expect(await login()).toBe('server');
});

test('a CA directory may have dangling links, and is reloaded when a target changes', async () => {
  const [links, target] = [opened.folder(), join(opened.folder(), 'ca.crt')];
  writeFileSync(target, read('other-ca.crt'));
  symlinkSync('gone', join(links, '00000000.0'));
  symlinkSync(target, join(links, '00000001.0'));
  const { login, server } = await startCaller({ 'tls-ca-cert-file': '', 'tls-ca-cert-dir': links });
  expect(await login()).toMatch(/^-IOERR/);
  writeFileSync(target, read('ca.crt'));
  server.advance(11_000);
  expect(await login()).toBe('server');
});
