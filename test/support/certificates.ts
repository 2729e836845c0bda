/**
 * Generates TLS certificates for tests: a CA with server and client certificates, and a second,
 * untrusted CA with one certificate of its own.
 */
import { createPrivateKey } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generate } from 'selfsigned';

export interface Certificates {
  /**
   * The directory with ca.crt, server.crt, server.key, client.crt, …, stranger.crt, stranger.key.
   */
  readonly dir: string;
  path(name: string): string;
  remove(): void;
}

/** The passphrase of `encrypted.key`, a server key. */
export const KEY_PASSWORD = 'open sesame';

const OPTIONS = { keyType: 'ec', curve: 'P-256', algorithm: 'sha256' } as const;

/** @param hosts further names and IP addresses of the server certificates */
export async function makeCertificates(hosts: readonly string[] = []): Promise<Certificates> {
  const dir = mkdtempSync(join(tmpdir(), 'respd-tls-'));
  const path = (name: string) => join(dir, name);
  const keep = (name: string, cert: string, key: string) => {
    writeFileSync(path(`${name}.crt`), cert);
    writeFileSync(path(`${name}.key`), key);
  };
  const ca = await authority('An authority');
  keep('ca', ca.cert, ca.key);
  for (const name of ['server', 'second', 'client']) {
    const made = await issue(name, ca, hosts);
    keep(name, made.cert, made.key);
  }
  const withNul = await issue('client\0more', ca);
  keep('nul', withNul.cert, withNul.key);
  const other = await authority('Another authority');
  keep('other-ca', other.cert, other.key);
  const stranger = await issue('stranger', other);
  keep('stranger', stranger.cert, stranger.key);
  const server = await issue('encrypted', ca);
  const encrypted = createPrivateKey(server.key).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-256-cbc',
    passphrase: KEY_PASSWORD,
  });
  keep('encrypted', server.cert, String(encrypted));
  return { dir, path, remove: () => rmSync(dir, { recursive: true, force: true }) };
}

interface Pair {
  readonly cert: string;
  readonly key: string;
}

async function authority(name: string): Promise<Pair> {
  const made = await generate([{ name: 'commonName', value: name }], {
    ...OPTIONS,
    extensions: [
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', keyCertSign: true, digitalSignature: true, critical: true },
    ],
  });
  return { cert: made.cert, key: made.private };
}

async function issue(name: string, ca: Pair, hosts: readonly string[] = []): Promise<Pair> {
  const made = await generate([{ name: 'commonName', value: name }], {
    ...OPTIONS,
    ca,
    extensions: [
      { name: 'basicConstraints', cA: false },
      { name: 'keyUsage', digitalSignature: true, keyEncipherment: true },
      {
        name: 'subjectAltName',
        altNames: [
          { type: 2, value: 'localhost' },
          { type: 6, value: 'spiffe://test/a, URI:quoted' },
          { type: 6, value: `spiffe://test/${name}` },
          { type: 7, ip: '127.0.0.1' },
          ...hosts.map((host) =>
            isIP(host) ? { type: 7 as const, ip: host } : { type: 2 as const, value: host },
          ),
        ],
      },
    ],
  });
  return { cert: made.cert, key: made.private };
}
