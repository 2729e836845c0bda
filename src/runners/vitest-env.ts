/** Which values of vitest's `env` option remain, although respd's variables replace that option's. */
import { addressOf, DEFAULT_PORT, isLocalHost } from '../library/environment.js';
import { orNone } from '../platform/or-none.js';

export interface EnvConfig {
  readonly setupFiles?: readonly string[];
  env?: Record<string, string | undefined>;
}

const NAMES = ['REDIS_URL', 'REDIS_HOST', 'REDIS_PORT', 'REDIS_PASSWORD'];

/**
 * With `respd/redirect`, the default address is respd's own. So it remains, with its database number and password.
 * @param served the configurations of the projects that use the server
 * @returns the names of the variables that remain
 */
export function redirectedVariables(own: EnvConfig, served: readonly EnvConfig[]): string[] {
  const configs = [own, ...served];
  const isRedirected = served.every(hasRedirect) && configs.every(hasNoOtherAddress);
  return isRedirected ? NAMES.filter((name) => isSet(name, configs)) : [];
}

/** A password is known to be another server's only if that server's address is there too. */
export function hasPasswordWithoutAddress(configs: readonly EnvConfig[]): boolean {
  const hasAddress = isSet('REDIS_URL', configs) || isSet('REDIS_PORT', configs);
  return isSet('REDIS_PASSWORD', configs) && !hasAddress;
}

function isSet(name: string, configs: readonly EnvConfig[]): boolean {
  return configs.some(({ env }) => env?.[name] !== undefined);
}

function hasRedirect({ setupFiles = [] }: EnvConfig): boolean {
  return setupFiles.some((path) => /[\\/]dist[\\/]redirect\.cjs$/.test(path));
}

function hasNoOtherAddress({ env = {} }: EnvConfig): boolean {
  const { REDIS_URL: url = 'redis://localhost', REDIS_HOST: host = 'localhost' } = env;
  const { REDIS_PORT: port = DEFAULT_PORT } = env;
  const [address = { path: url }] = orNone(() => [addressOf(url)]);
  return [address, { host, port: Number(port) }].every(
    (each) => 'host' in each && each.port === DEFAULT_PORT && isLocalHost(each.host),
  );
}
