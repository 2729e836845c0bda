/**
 * Generates a TLS certificate for this machine, signed by a CA that is created for it. The CA's key
 * is never stored, so trusting the CA means trusting only this one certificate. This file is loaded
 * on demand.
 */
import { randomUUID, X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { generate } from 'selfsigned';
import { dateNow } from '../platform/timers.js';

export type CertificatePaths = Record<
  'tls-ca-cert-file' | 'tls-cert-file' | 'tls-key-file',
  string
>;

const DAY_MS = 86_400_000;
const VALID_DAYS = 365;
const RENEW_DAYS = 30;
/** The types of subject alternative names in X.509. */
const DNS_NAME = 2;
const IP_ADDRESS = 7;

/** Reuses the certificate in `folder` unless it expires soon, and otherwise creates one there. */
export async function localCertificate(folder: string): Promise<CertificatePaths> {
  const paths = {
    'tls-ca-cert-file': join(folder, 'ca.crt'),
    'tls-cert-file': join(folder, 'server.crt'),
    'tls-key-file': join(folder, 'server.key'),
  };
  if (isUsable(paths)) return paths;
  const common = {
    keyType: 'ec',
    curve: 'P-256',
    algorithm: 'sha256',
    notBeforeDate: new Date(dateNow() - DAY_MS),
    notAfterDate: new Date(dateNow() + VALID_DAYS * DAY_MS),
  } as const;
  const authority = await generate([{ name: 'commonName', value: `respd ${randomUUID()}` }], {
    ...common,
    extensions: [
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', keyCertSign: true, critical: true },
    ],
  });
  const altNames = [
    ...['localhost', hostname()].map((value) => ({ type: DNS_NAME, value }) as const),
    ...['127.0.0.1', '::1'].map((ip) => ({ type: IP_ADDRESS, ip }) as const),
  ];
  const server = await generate([{ name: 'commonName', value: 'localhost' }], {
    ...common,
    ca: { cert: authority.cert, key: authority.private },
    extensions: [
      { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
      { name: 'subjectAltName', altNames },
    ],
  });
  mkdirSync(folder, { recursive: true });
  writeFileSync(paths['tls-ca-cert-file'], authority.cert);
  writeFileSync(paths['tls-key-file'], server.private, { mode: 0o600 });
  writeFileSync(paths['tls-cert-file'], server.cert);
  return paths;
}

function isUsable(paths: CertificatePaths): boolean {
  try {
    const read = (name: keyof CertificatePaths) => new X509Certificate(readWhole(paths[name]));
    const certificate = read('tls-cert-file');
    const leftMs = Date.parse(certificate.validTo) - dateNow();
    return leftMs > RENEW_DAYS * DAY_MS && certificate.checkIssued(read('tls-ca-cert-file'));
  } catch (error) {
    // A certificate that exists but cannot be read must not be replaced, because clients trust its
    // CA.
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall !== undefined && code !== 'ENOENT') throw error;
    return false;
  }
}

/** Like readFileSync, whose EISDIR error lacks the path. */
function readWhole(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw Object.assign(error as Error, { path });
  }
}
