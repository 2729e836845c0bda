/** The serial numbers and expiry times of the loaded certificates, for INFO tls. */
import { X509Certificate } from 'node:crypto';
import { resolve } from 'node:path';
import type { TlsOptions } from 'node:tls';
import type { DirectiveValues } from '../../config/directives/index.js';
import { TlsConfigError } from '../../startup-errors.js';
import { openSslError, readPem } from './pem-files.js';

interface Expiry {
  readonly serial: string;
  /** Unix ms. */
  readonly atMs: number;
}

/** `ca` is the CA certificate that expires first. */
export type CertificateExpiries = Readonly<Record<'server' | 'client' | 'ca', Expiry | undefined>>;

const FAILURE = 'Failed to load certificate';

/** @param options from `serverOptions` @throws TlsConfigError */
export function certificateExpiries(
  options: TlsOptions,
  values: DirectiveValues,
): CertificateExpiries {
  const file = values['tls-client-key-file'] && values['tls-client-cert-file'];
  return {
    server: expiryOf(options.cert as string),
    client: file ? expiryOf(readPem(resolve(values.dir, file), `${FAILURE}: ${file}`)) : undefined,
    ca: (options.ca as string[]).map(expiryOf).sort((a, b) => a.atMs - b.atMs)[0],
  };
}

function expiryOf(pem: string): Expiry {
  try {
    const { serialNumber, validTo } = new X509Certificate(pem);
    return { serial: serialNumber, atMs: Date.parse(validTo) };
  } catch (error) {
    throw new TlsConfigError(`${FAILURE}: ${openSslError(error)}`);
  }
}
