/** The certificate of `--tls` and `tls: true`, as OpenSSL reads it. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { generate } from 'selfsigned';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { localCertificate } from '../../src/app/local-certificate.js';
import { issueAuthority } from '../../src/app/x509.js';
import { programInPath } from '../support/programs.js';
import { lacks } from '../support/requirements.js';
import { spawnSync } from '../support/run-sync.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'respd-certificate-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const read = (name: string) => readFileSync(join(folder, name), 'utf8');

test('the certificate names this machine, matches its key and is signed by the CA', () => {
  localCertificate(folder);
  const [ca, server] = [
    new X509Certificate(read('ca.crt')),
    new X509Certificate(read('server.crt')),
  ];
  expect([ca.ca, server.ca]).toEqual([true, false]);
  expect(server.verify(ca.publicKey)).toBe(true);
  expect(server.checkPrivateKey(createPrivateKey(read('server.key')))).toBe(true);
  expect(server.subjectAltName).toBe(
    `DNS:localhost, DNS:${hostname()}, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1`,
  );
});

test.skipIf(lacks(programInPath('openssl'))).each(['sslserver', 'sslclient'])(
  'it passes a strict check as %s',
  (use) => {
    localCertificate(folder);
    const args = ['verify', '-x509_strict', '-purpose', use, '-CAfile', 'ca.crt', 'server.crt'];
    const { stdout, stderr } = spawnSync('openssl', args, { cwd: folder, encoding: 'utf8' });
    expect(stdout + stderr).toBe('server.crt: OK\n');
  },
);

test('dates before and after 2050, which have different encodings, are read back', () => {
  const [from, to] = [new Date('2049-12-31T23:59:59Z'), new Date('2050-01-01T00:00:00Z')];
  const { validFrom, validTo } = new X509Certificate(issueAuthority('a', { from, to }).pem);
  expect([new Date(validFrom), new Date(validTo)]).toEqual([from, to]);
});

test('a certificate that an earlier release made with selfsigned is kept', async () => {
  const common = { keyType: 'ec', curve: 'P-256', algorithm: 'sha256' } as const;
  const ca = await generate([{ name: 'commonName', value: 'respd' }], {
    ...common,
    extensions: [
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', keyCertSign: true, critical: true },
    ],
  });
  const server = await generate([{ name: 'commonName', value: 'localhost' }], {
    ...common,
    ca: { cert: ca.cert, key: ca.private },
  });
  const files = { 'ca.crt': ca.cert, 'server.crt': server.cert, 'server.key': server.private };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  localCertificate(folder);
  expect(Object.keys(files).map(read)).toEqual(Object.values(files));
});
