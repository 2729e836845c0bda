/**
 * Generates a TLS certificate for this machine, signed by a CA that is created for it. The CA's key
 * is never stored, so trusting the CA means trusting only this one certificate. This file is loaded
 * on demand.
 */
import { randomUUID, X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { dateNow } from '../platform/timers.js';
import { issueAuthority, issueForHosts } from './x509.js';

export type CertificatePaths = Record<
  'tls-ca-cert-file' | 'tls-cert-file' | 'tls-key-file',
  string
>;

const DAY_MS = 86_400_000;
const VALID_DAYS = 365;
const RENEW_DAYS = 30;
/** 127.0.0.1 and ::1. */
const LOOPBACK = [Buffer.of(127, 0, 0, 1), Buffer.concat([Buffer.alloc(15), Buffer.of(1)])];

export function certificatePaths(folder: string): CertificatePaths {
  return {
    'tls-ca-cert-file': join(folder, 'ca.crt'),
    'tls-cert-file': join(folder, 'server.crt'),
    'tls-key-file': join(folder, 'server.key'),
  };
}

/** Reuses the certificate in `folder` unless it expires soon, and otherwise creates one there. */
export function localCertificate(folder: string): CertificatePaths {
  const paths = certificatePaths(folder);
  if (isUsable(paths)) return paths;
  const validity = {
    from: new Date(dateNow() - DAY_MS),
    to: new Date(dateNow() + VALID_DAYS * DAY_MS),
  };
  const authority = issueAuthority(`respd ${randomUUID()}`, validity);
  const server = issueForHosts(authority, validity, ['localhost', hostname()], LOOPBACK);
  const key = server.privateKey.export({ type: 'pkcs8', format: 'pem' });
  mkdirSync(folder, { recursive: true });
  writeFileSync(paths['tls-ca-cert-file'], authority.pem);
  writeFileSync(paths['tls-key-file'], key, { mode: 0o600 });
  writeFileSync(paths['tls-cert-file'], server.pem);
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
