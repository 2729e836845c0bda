/**
 * Which values of vitest's `env` option give way to respd's. Another server's address and password do. An address that
 * already leads to respd keeps its credentials, and every URL keeps its database number and query string.
 */
import { readFileSync } from 'node:fs';
import { URL } from 'node:url';
import {
  type Address,
  addressOf,
  DEFAULT_PORT,
  isLocalHost,
  type Variables,
} from '../library/environment.js';
import { clientPorts, type Descriptor, testVariables } from '../library/remote/descriptor.js';
import { orNone } from '../platform/or-none.js';

export interface EnvConfig {
  readonly setupFiles?: readonly string[];
  readonly env?: Variables | undefined;
}

/** Without `value`, the variable is deleted. This is no object, because before vitest 4 it is sent as JSON. */
export type Replacement = readonly [name: string, old: string, value?: string];

/** Where a connection to an address arrives. */
type Route = 'own' | 'redirected' | 'other';

/**
 * @param configs the configurations whose `env` a test of this server can get
 * @param hasUsers whether the server has ACL users, one of which may have the password in `env`
 */
export function replacementsOf(
  configs: readonly EnvConfig[],
  server: Descriptor,
  hasUsers: boolean,
): Replacement[] {
  const own = testVariables(server);
  const isRedirected = configs.some(({ setupFiles = [] }) => setupFiles.some(loadsRedirect));
  const ownAddress = addressOf(server.url);
  const routeOf = (address: Address | undefined): Route => {
    if (address === undefined || !('host' in address) || !isLocalHost(address.host)) return 'other';
    if (clientPorts(server).includes(address.port)) return 'own';
    if (!isRedirected || address.port !== DEFAULT_PORT) return 'other';
    // Only the redirect leads to a server without a TCP port.
    return 'path' in ownAddress ? 'own' : 'redirected';
  };
  const routeOfUrl = (url: string): Route =>
    'path' in ownAddress && url.includes(ownAddress.path)
      ? 'own'
      : routeOf(orNone(() => [addressOf(url)])[0]);
  const envs = configs.map(({ env = {} }) => {
    const { REDIS_URL: url, REDIS_HOST: host, REDIS_PORT: port } = env;
    const byUrl = url ? routeOfUrl(url) : undefined;
    const byPort = port ? routeOf({ host: host || 'localhost', port: Number(port) }) : undefined;
    return { env, byUrl, byPort };
  });
  const routes = envs.flatMap(({ byUrl, byPort }) => [byUrl ?? [], byPort ?? []].flat());
  const isOtherServer = routes.length > 0 && routes.every((route) => route === 'other');
  return envs.flatMap(({ env, byUrl, byPort }) => {
    const values = { ...own };
    // An empty address names no server. Projects use it to run without Redis.
    for (const name of ['REDIS_URL', 'REDIS_HOST']) if (env[name] === '') delete values[name];
    if (byUrl === 'own') delete values['REDIS_URL'];
    if (byUrl === 'other')
      values['REDIS_URL'] = withDatabase(env['REDIS_URL']!, server.url, hasUsers);
    if (byUrl === 'redirected') values['REDIS_URL'] = withAddress(env['REDIS_URL']!, server.url);
    // As in `withAddress`, for a certificate.
    if (byPort === 'redirected' && env['REDIS_HOST'] === 'localhost') delete values['REDIS_HOST'];
    if (byPort === 'own') for (const name of ['REDIS_HOST', 'REDIS_PORT']) delete values[name];
    const isStale = isOtherServer && env['REDIS_PASSWORD'] !== '';
    if (hasUsers || !(own['REDIS_PASSWORD'] || isStale)) delete values['REDIS_PASSWORD'];
    return changesOf(env, values);
  });
}

/** The replacements for the variables that both have. `before` may have one as undefined, which vitest passes on. */
export function changesOf(before: Variables, after: Variables): Replacement[] {
  return Object.entries(after)
    .filter(([name, value]) => name in before && before[name] !== value)
    .map(([name, value]) => {
      const old = String(before[name]);
      return value === undefined ? [name, old] : [name, old, value];
    });
}

export function applyReplacements(
  replacements: readonly Replacement[],
  env: Record<string, unknown>,
): void {
  for (const [name, old, value] of replacements) {
    if (String(env[name]) !== old) continue;
    if (value === undefined) delete env[name];
    else env[name] = value;
  }
}

function loadsRedirect(setupFile: string): boolean {
  if (/[\\/]dist[\\/]redirect\.cjs$/.test(setupFile)) return true;
  return orNone(() => [readFileSync(setupFile, 'utf8')]).some((source) =>
    source.includes('respd/redirect'),
  );
}

/** The redirect does not reach a test's child processes and threads, so a redirected URL gets the real port too. */
function withAddress(redirected: string, serverUrl: string): string {
  const url = new URL(redirected);
  const { hostname, port } = new URL(serverUrl);
  url.port = port;
  // A certificate may be valid for that name only.
  if (url.protocol !== 'rediss:' || url.hostname !== 'localhost') url.hostname = hostname;
  return url.href;
}

/**
 * Returns the server's URL with the database and the client options of another. That URL may have led to respd too, through a redirect that
 * `loadsRedirect` cannot see, so its login also remains if it may be that of one of the server's users.
 */
function withDatabase(otherUrl: string, serverUrl: string, hasUsers: boolean): string {
  const other = URL.parse(otherUrl);
  if (!other?.protocol.startsWith('redis') || !serverUrl.startsWith('redis')) return serverUrl;
  const url = new URL(serverUrl);
  url.pathname = other.pathname;
  url.search = other.search;
  if (hasUsers && (other.username !== '' || url.password === '')) {
    url.username = other.username;
    url.password = other.password;
  }
  return url.href;
}
