/**
 * The work before the first server starts: parses `data` and `dataFile` into commands, and creates the
 * certificate for `tls: true`.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CertificatePaths } from '../app/local-certificate.js';
import { ConfigError } from '../server/config/config-error.js';
import { type CreateServerOptions, expect, type StartOptions } from './own-options.js';
import { commandsOfData, commandsOfFile, type FirstCommand } from './testing/first-data.js';

export interface Prepared<Options> {
  readonly start: Omit<Options, 'data' | 'dataFile' | 'tls'>;
  readonly commands: readonly FirstCommand[];
}

/** All servers of the process share one certificate, so that clients need only one CA. */
let certificate: Promise<CertificatePaths> | undefined;

/**
 * @param caller the name of the public function, for error messages
 * @throws ConfigError
 */
export async function prepare<Options extends CreateServerOptions>(
  caller: string,
  options: Options,
): Promise<Prepared<Options>> {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    const given = typeof options === 'number' ? `{ port: ${options} }` : 'an object';
    throw new ConfigError('BAD_VALUE', `${caller} takes options: ${given}`);
  }
  const { data = {}, dataFile, tls = false, ...start } = options;
  expect('tls', typeof tls === 'boolean', 'true or false');
  expect('dataFile', dataFile === undefined || typeof dataFile === 'string', 'the path of a file');
  const commands = [
    ...commandsOfData(data),
    ...(dataFile === undefined ? [] : commandsOfFile(dataFile)),
  ];
  return { commands, start: tls ? { ...start, ...(await tlsDirectives(start)) } : start };
}

async function tlsDirectives(options: StartOptions): Promise<StartOptions> {
  if (options['tls-cert-file'] !== undefined) {
    throw new ConfigError('CONFLICT', 'with a tls-cert-file of your own, set tls-port instead', {
      directive: 'tls',
    });
  }
  certificate ??= temporaryCertificate();
  const { port, 'tls-auth-clients': auth = 'no', 'tls-port': tlsPort } = options;
  const ports = tlsPort ? {} : { port: undefined, 'tls-port': port || 'any' };
  return { ...(await certificate), ...ports, 'tls-auth-clients': auth };
}

async function temporaryCertificate(): Promise<CertificatePaths> {
  const { localCertificate } = await import('../app/local-certificate.js');
  const folder = mkdtempSync(join(tmpdir(), 'respd-tls-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return localCertificate(folder);
}
