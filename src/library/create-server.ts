/**
 * `createServer`: validates the options, starts a server in this process, and gives it its data by two rules.
 *
 * - A server that saves runs its seed only while its directory has no data. `reset` returns to the seed.
 * - Any other runs its seed at each start, on top of the RDB file that it has loaded. `reset` returns to both.
 */
import { ConfigError } from '../server/config/config-error.js';
import { DataFolder } from './data-folder.js';
import type { ServerContext } from './embedded-boot.js';
import { EmbeddedServer } from './embedded-server.js';
import type { DataCopy } from './helpers/data-copy.js';
import type { FirstCommand } from './helpers/first-data.js';
import { expectLoadedFiles, KEEPS_LOADED_DATA } from './helpers/loaded-data.js';
import { seed } from './helpers/seeding.js';
import { runsOnTemporaryServer, temporaryOptions } from './helpers/temporary-server.js';
import { keepAwake } from './keep-awake.js';
import {
  type CreateServerOptions,
  hasFiles,
  isOn,
  type StartOptions,
  writerOf,
} from './own-options.js';
import { prepare } from './preparation.js';
import { isUnsaved, recordSeed, seedWarning } from './seed-record.js';
import type { RespdServer } from './server-types.js';

type Seed = Iterable<FirstCommand>;

export interface SeedRules {
  /** Overrides when the seed runs. */
  readonly dataFileRuns?: 'always' | 'once' | undefined;
  /** Whether the seeded data is copied at the start, instead of being built again by the first `reset`. */
  readonly copiesAtStart?: boolean;
}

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

export async function startServer(
  options: CreateServerOptions,
  context: ServerContext = {},
  { copiesAtStart, dataFileRuns }: SeedRules = {},
): Promise<EmbeddedServer> {
  const { commands, start } = await prepare('createServer', options);
  const folder = new DataFolder(start);
  expectUseOfDir(start, folder);
  const saves = writerOf(start) !== undefined;
  const isStored = hasFiles(start) && (folder.hasRdb || (saves && folder.hasAof));
  const isSkipped = isStored && (dataFileRuns ?? (saves ? 'once' : 'always')) === 'once';
  const seedAlone = async () => {
    const copy = await copyOf(temporaryOptions(start), commands);
    if (saves) recordSeed(folder.path, options);
    return copy;
  };
  // A mistake in the seed must not leave a directory that counts as seeded.
  if (saves && !isStored && commands.isGiven) await copyOf(temporaryOptions(start), commands);

  const server = new EmbeddedServer(start, context);
  await server.boot();
  try {
    expectLoadedFiles(server, start);
    server.begin();
    await seed([server], commands, isSkipped ? isUnsaved : undefined);
    if (saves && !isSkipped) recordSeed(folder.path, options);
    const { clock, config } = server.core;
    const isCopied = copiesAtStart && commands.isGiven && !(saves && isStored);
    if (isCopied || config.values[KEEPS_LOADED_DATA]) server.keepAsInitialData();
    else if (isStored && !saves) {
      const again = { ...start, startMs: clock.now() };
      server.initialData = lazily(() => fixtureCopy(folder, again, isSkipped ? [] : commands));
    } else if (commands.isGiven) server.initialData = lazily(seedAlone);
    if (!context.writesLog) {
      warn(server.core.loading.warning, { code: 'RESPD_CHECK_DATA' });
      if (saves && isSkipped) warn(seedWarning(folder.path, options), { code: 'RESPD_NOT_SEEDED' });
    }
    return server;
  } catch (error) {
    await server.destroy();
    throw error;
  }
}

function warn(message: string | undefined, options: { code: string }): void {
  if (message !== undefined) process.emitWarning(message, options);
}

/** `dir` alone loads a fixture. Without one, the caller expects the data to be saved there. @throws ConfigError */
function expectUseOfDir(options: CreateServerOptions, folder: DataFolder): void {
  const { appendonly, dir, files, save } = options;
  const isAlone =
    typeof dir === 'string' && (appendonly ?? save ?? files ?? writerOf(options)) === undefined;
  if (!isAlone || folder.hasRdb || isOn(options[KEEPS_LOADED_DATA])) return;
  folder.expectNoOtherData(false);
  throw new ConfigError('CONFLICT', `there is no ${folder.rdbPath}, and nothing would be saved`, {
    directive: 'dir',
    hint: 'Add appendonly: true to keep the data there, or appendonly: false to write only on SAVE.',
  });
}

/** Runs the commands in a temporary server, and returns its data. */
async function copyOf(options: StartOptions, commands: Seed): Promise<DataCopy> {
  const server = new EmbeddedServer(options);
  await server.boot();
  try {
    server.begin();
    await seed([server], commands, runsOnTemporaryServer);
    return server.snapshot();
  } finally {
    await server.destroy();
  }
}

/** Loads a fixture again, with the clock at `startMs`. Each key then gets the TTL that it had at the start. */
function fixtureCopy(folder: DataFolder, start: StartOptions, commands: Seed): Promise<DataCopy> {
  if (!folder.hasRdb) throw new Error(`The first reset needs ${folder.rdbPath}, which is gone.`);
  const files = { dir: folder.path, dbfilename: start.dbfilename };
  return copyOf({ ...temporaryOptions(start), ...files, clock: 'manual' }, commands);
}

/** Most servers are never reset, and need no copy of their data. */
function lazily(make: () => Promise<DataCopy>): () => Promise<DataCopy> {
  let copy: DataCopy | undefined;
  return async () => (copy ??= await keepAwake(make));
}
