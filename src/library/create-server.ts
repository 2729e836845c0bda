/** `createServer`: validates the options, starts a server in this process, and loads its data. */
import type { ServerContext } from './embedded-boot.js';
import { EmbeddedServer } from './embedded-server.js';
import { keepAwake } from './keep-awake.js';
import type { CreateServerOptions, StartOptions } from './own-options.js';
import { prepare } from './preparation.js';
import type { RespdServer } from './server-types.js';
import type { DataCopy } from './testing/data-copy.js';
import type { FirstCommands } from './testing/first-data.js';
import { expectLoadedFiles, keepAsInitialData, keepsLoadedData } from './testing/loaded-data.js';
import { type CommandFilter, seed } from './testing/seeding.js';
import { runsOnTemporaryServer, temporaryOptions } from './testing/temporary-server.js';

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
  return keepAwake(() => startServer(options));
}

/** @param only selects commands of the initial data */
export async function startServer(
  options: CreateServerOptions,
  context?: ServerContext,
  only?: CommandFilter,
): Promise<EmbeddedServer> {
  const { commands, start } = await prepare('createServer', options);
  const server = new EmbeddedServer(start, context);
  await server.boot();
  const keepsLoaded = keepsLoadedData(server);
  try {
    if (keepsLoaded) expectLoadedFiles(server, start);
    server.begin();
    await seed([server], commands, only);
    if (keepsLoaded) keepAsInitialData(server);
  } catch (error) {
    await server.destroy();
    throw error;
  }
  // The copy is made by the first `reset`, because most servers with initial data never need it.
  let initial: DataCopy | undefined;
  if (commands.isGiven && !keepsLoaded)
    server.initialData = async () =>
      (initial ??= await keepAwake(() => copyOfInitialData(start, commands)));
  if (!keepsLoaded) warnIfNothingIsSaved(options);
  const { warning } = server.core.loading;
  if (warning !== undefined && !context?.writesLog)
    process.emitWarning(warning, { code: 'RESPD_CHECK_DATA' });
  return server;
}

/** Runs the commands in a temporary server. */
export async function copyOfInitialData(
  options: StartOptions,
  commands: FirstCommands,
): Promise<DataCopy> {
  const server = await startServer(temporaryOptions(options));
  try {
    await seed([server], commands, runsOnTemporaryServer);
    return server.snapshot();
  } finally {
    await server.destroy();
  }
}

function warnIfNothingIsSaved({ appendonly, dir, files, save }: CreateServerOptions): void {
  if (dir === undefined || (appendonly ?? save ?? files) !== undefined) return;
  process.emitWarning(
    `respd loads files from ${dir}, but saves nothing there. Add appendonly: true to keep the data across ` +
      'restarts, or appendonly: false to turn off this warning.',
    { code: 'RESPD_NOT_SAVED' },
  );
}
