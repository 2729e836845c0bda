/**
 * The work before the first server starts: checks `data` and `dataFile`, and turns
 * `tls: true` into directives.
 */
import { ConfigError } from '../server/config/config-error.js';
import { DataFile } from './helpers/data-file.js';
import { commandsOfData, type FirstCommands } from './helpers/first-data.js';
import {
  type CreateServerOptions,
  expect,
  givenOptions,
  hasData,
  type StartOptions,
} from './own-options.js';
import type { TemporaryCertificate } from './temporary-certificate.js';

export interface Prepared<Options> {
  readonly start: Omit<Options, 'data' | 'dataFile' | 'tls'>;
  readonly commands: FirstCommands;
}

let certificate: TemporaryCertificate | undefined;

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
  const { data = {}, dataFile, tls = false, ...rest } = options;
  const start = givenOptions(rest);
  expect('tls', typeof tls === 'boolean', 'true or false');
  expect('dataFile', dataFile === undefined || typeof dataFile === 'string', 'the path of a file');
  const ofData = commandsOfData(data);
  const ofFile = dataFile === undefined ? [] : new DataFile(dataFile).checked();
  const commands = {
    isGiven: hasData(options),
    *[Symbol.iterator]() {
      yield* ofData;
      yield* ofFile;
    },
  };
  return { commands, start: tls ? { ...start, ...(await tlsDirectives(start)) } : start };
}

async function tlsDirectives(options: StartOptions): Promise<StartOptions> {
  if (options['tls-cert-file'] !== undefined) {
    throw new ConfigError('CONFLICT', 'with a tls-cert-file of your own, set tls-port instead', {
      directive: 'tls',
    });
  }
  const { TemporaryCertificate } = await import('./temporary-certificate.js');
  certificate ??= new TemporaryCertificate();
  const { port, 'tls-auth-clients': auth = 'no', 'tls-port': tlsPort } = options;
  const ports = tlsPort ? {} : { port: undefined, 'tls-port': port || 'any' };
  return { ...certificate.paths, ...ports, 'tls-auth-clients': auth };
}

/** The certificate of `tls: true`, if these options name it. */
export function temporaryCertificateOf(options: StartOptions): TemporaryCertificate | undefined {
  return options['tls-cert-file'] === certificate?.paths['tls-cert-file'] ? certificate : undefined;
}
