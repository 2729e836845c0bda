/** `createServer`: validates the options, starts a server in this process, and loads its data. */
import type { ServerContext } from './embedded-boot.js';
import { EmbeddedServer } from './embedded-server.js';
import { keepAwake } from './keep-awake.js';
import { type CreateServerOptions, hasData } from './own-options.js';
import { prepare } from './preparation.js';
import type { RespdServer } from './server-types.js';
import type { DataCopy } from './testing/data-copy.js';
import { seed } from './testing/seeding.js';

/** The options that name a server's addresses and files. */
const EXCLUSIVE =
  /port$|^tls|^(aclfile|appendonly|bind|dbfilename|dir|files|logfile|replicaof|save|unixsocket)$/;
/** All commands but those that could make a temporary server use files or ports. */
export const NO_SETTINGS = /^(?!(acl|backup|bgrewriteaof|bgsave|config|save)\b)/i;

/**
 * Starts a Redis-compatible server in this process, and resolves when it is ready for clients.
 *
 * By default the server listens on a free port of 127.0.0.1, starts empty and writes no files. If `dir`,
 * `dbfilename`, `save` or `appendonly` is given, it first loads any existing RDB file or AOF.
 * @param options any redis.conf directive by name (`maxmemory: '100mb'`), and the library's own options
 * @throws ConfigError if an option is unknown or has an invalid value
 * @throws ListenError if the server cannot listen on an address
 * @throws TlsConfigError if TLS is enabled and the certificates cannot be used
 * @throws LoadError if an RDB file or AOF exists but cannot be loaded, or another server is using the AOF
 */
export function createServer(options: CreateServerOptions = {}): Promise<RespdServer> {
  return keepAwake(async () => {
    const server = await startServer(options);
    // The copy is made by the first `reset`, because most servers with initial data never need it.
    let initial: DataCopy | undefined;
    if (hasData(options))
      server.initialData = async () =>
        (initial ??= await keepAwake(() => copyOfInitialData(options)));
    return server;
  });
}

/** @param only selects commands of the initial data by their names */
export async function startServer(
  options: CreateServerOptions,
  context?: ServerContext,
  only?: RegExp,
): Promise<EmbeddedServer> {
  const { commands, start } = await prepare('createServer', options);
  const server = new EmbeddedServer(start, context);
  await server.boot();
  try {
    server.begin();
    await seed([server], commands, only);
  } catch (error) {
    await server.destroy();
    throw error;
  }
  warnIfNothingIsSaved(options);
  const { warning } = server.core.loading;
  if (warning !== undefined && !context?.writesLog)
    process.emitWarning(warning, { code: 'RESPD_CHECK_DATA' });
  return server;
}

/** Builds `data` and `dataFile` in a temporary server. */
export async function copyOfInitialData(options: CreateServerOptions): Promise<DataCopy> {
  const server = await startTemporary(options);
  const copy = server.snapshot();
  await server.destroy();
  return copy;
}

/** A server that has only the initial data. */
export function startTemporary(options: CreateServerOptions): Promise<EmbeddedServer> {
  return startServer(withoutExclusive(options), {}, NO_SETTINGS);
}

export function withoutExclusive(options: CreateServerOptions): CreateServerOptions {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !EXCLUSIVE.test(name)));
}

function warnIfNothingIsSaved({ appendonly, dir, files, save }: CreateServerOptions): void {
  if (dir === undefined || (appendonly ?? save ?? files) !== undefined) return;
  process.emitWarning(
    `respd loads files from ${dir}, but saves nothing there. Add appendonly: true to keep the data across ` +
      'restarts, or appendonly: false to turn off this warning.',
    { code: 'RESPD_NOT_SAVED' },
  );
}
