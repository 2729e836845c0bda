/** Starts the server or deployment of a plan, and keeps its initial data for RESPD RESET. */
import { existsSync } from 'node:fs';
import { datasetDigest } from '../../commands/server/debug/digest-commands.js';
import { onDemand } from '../../platform/on-demand.js';
import { ConfigError } from '../../server/config/config-error.js';
import { copyOfInitialData, startServer } from '../create-server.js';
import { startCluster } from '../deployments/cluster.js';
import { startSentinels } from '../deployments/sentinels.js';
import type { ServerContext } from '../embedded-boot.js';
import type { EmbeddedServer } from '../embedded-server.js';
import { type CreateServerOptions, hasData, isOn, writerOf } from '../own-options.js';
import { prepare } from '../preparation.js';
import type { Plan } from '../remote/descriptor.js';
import {
  APPLY_SEED,
  isUnsaved,
  recordedSeed,
  recordSeed,
  seedDigest,
  seedNames,
} from '../seed-record.js';
import type { DataCopy } from '../testing/data-copy.js';
import { keepAsInitialData, keepsLoadedData } from '../testing/loaded-data.js';
import { type CommandFilter, seed } from '../testing/seeding.js';
import { runsOnTemporaryServer, temporaryOptions } from '../testing/temporary-server.js';
import { Controller } from './controller.js';
import { readOrigin, recordOrigin } from './rdb-origin.js';
import { rdbPathOf, StoredData } from './stored-data.js';

const START = {
  server: () => startServer,
  cluster: () => onDemand(startCluster),
  sentinels: () => onDemand(startSentinels),
};
const CHOOSE = 'To run it at each start and RESET, add --data-file-runs always.';
const NOT_SEEDED = `The initial data is skipped, because the folder has an RDB file. ${CHOOSE}`;

/** @throws the errors of `createServer` */
export async function startTarget(plan: Plan, context: ServerContext): Promise<Controller> {
  const { isShared, keepsData = false, options } = plan;
  if (isShared === undefined) return startSeeded(plan, context);
  if (!isShared || !(keepsData || writerOf(options))) return startFixture(plan, context);
  const { seeds } = readOrigin(rdbPathOf(options));
  const onSaved = (path: string) =>
    recordOrigin(path, { keepsData, seeds: seeds.concat(recordedSeed(options.dir!) ?? []) });
  const stored = new StoredData(options);
  const controller = await stored.open(() => startStored(plan, stored, { ...context, onSaved }));
  return warned(controller, ...stored.warnings);
}

/** The initial data is added to the folder's RDB file, unless that would add it twice. */
async function startFixture(plan: Plan, outer: ServerContext): Promise<Controller> {
  const { options } = plan;
  const { dataFile, dir } = options;
  const rdb = rdbPathOf(options);
  const { seeds } = readOrigin(rdb);
  const names = seedNames(dir!, dataFile);
  const onSaved = (path: string) =>
    recordOrigin(path, { keepsData: false, seeds: [...seeds, ...names] });
  const context = { ...outer, onSaved };
  if (plan.dataFileRuns === 'always') return startAlways(options, context);
  if (plan.dataFileRuns === 'once')
    return startSeeded(plan, context, hasStoredData(options) ? isUnsaved : undefined);
  if (names.length === 0 || !existsSync(rdb)) return startSeeded(plan, context);
  const isSaved = names.some((name) => seeds.includes(name));
  const skipped = `${dataFile} is skipped, because`;
  const harm = isSaved ? await runTwice(options) : undefined;
  if (harm !== undefined) {
    const controller = await startSeeded(plan, context, isUnsaved);
    const server = controller.servers[0]!;
    if (keysOf(server).some((key) => harm.keys.has(key)))
      return warned(controller, `${skipped} ${rdb} was saved with it. ${CHOOSE}`);
    await server.destroy();
  }
  try {
    const controller = await startSeeded(plan, context);
    if (isSaved || !plan.isShared) return controller;
    return warned(controller, `${dataFile} has run on top of ${rdb}.`);
  } catch (error) {
    // Before 0.8.0, a save left no record. But the file then fails just as it does when it runs twice.
    if (!(error instanceof ConfigError) || !(isSaved || plan.isShared)) throw error;
    if (harm === undefined && (await runTwice(options))?.error !== error.message) throw error;
    const controller = await startSeeded(plan, context, isUnsaved);
    return warned(controller, `${skipped} it fails on top of ${rdb}: ${error.message}. ${CHOOSE}`);
  }
}

function hasStoredData(options: CreateServerOptions): boolean {
  return (
    existsSync(rdbPathOf(options)) || (isOn(options.appendonly) && new StoredData(options).hasAof)
  );
}

/** The initial data runs on top of the folder's. The library's own `reset` runs it on an empty server. */
async function startAlways(
  options: CreateServerOptions,
  context: ServerContext,
): Promise<Controller> {
  return new Controller(await startServer(options, context));
}

/** @returns the keys of the initial data, if a second run of it is known to change them or to fail */
async function runTwice(
  options: CreateServerOptions,
): Promise<{ keys: Set<string>; error?: string } | undefined> {
  const server = await startSeedAlone(options);
  if (server === undefined) return undefined;
  const keys = new Set(keysOf(server));
  const digest = () => onDemand(datasetDigest)(server.core.keyspace.databases);
  try {
    const before = digest();
    const { commands } = await prepare('createServer', temporaryOptions(options));
    for (const { words } of commands) if (/^flushall$/i.test(String(words[0]))) return undefined;
    await seed([server], commands, runsOnTemporaryServer);
    return digest() === before ? undefined : { keys };
  } catch (error) {
    return { keys, error: (error as Error).message };
  } finally {
    await server.destroy();
  }
}

/** @returns a temporary server with only the initial data, or undefined if that needs the folder's keys */
function startSeedAlone(options: CreateServerOptions): Promise<EmbeddedServer | undefined> {
  // With a stopped clock, XADD * gives the same ID again.
  const temporary = temporaryOptions({ ...options, clock: 'manual' });
  return startServer(temporary, {}, runsOnTemporaryServer).catch(() => undefined);
}

function keysOf(server: EmbeddedServer): string[] {
  return server.core.keyspace.databases
    .filter(({ size }) => size > 0)
    .flatMap(({ index }) => server.keys('*', index).map((name) => `${index} ${name}`));
}

function warned(controller: Controller, ...warnings: string[]): Controller {
  for (const warning of warnings) controller.servers[0]!.core.log.warning(warning);
  return controller;
}

/** By default, a folder that keeps its data gets the initial data only once. */
async function startStored(
  plan: Plan,
  stored: StoredData,
  context: ServerContext,
): Promise<Controller> {
  const { hasAof, hasRdb, options } = stored;
  if (hasData(options) && (hasAof || hasRdb)) {
    if (plan.dataFileRuns === 'always') return startAlways(options, context);
    if (!hasAof && isOn(options.appendonly) && plan.dataFileRuns === undefined)
      stored.warnings.push(NOT_SEEDED);
    const server = await startServer(options, context, isUnsaved);
    if (!hasRdb && (await lacksSeed(server, options)))
      stored.warnings.push(
        `${options.dataFile} is skipped, because ${options.dir} is not new, and has none of its keys. ${APPLY_SEED}`,
      );
    let initial: DataCopy | undefined;
    if (!keepsLoadedData(server))
      server.initialData = async () => (initial ??= await recordedData(options));
    return new Controller(server);
  }
  // A mistake in the data must not leave a folder that counts as seeded.
  if (hasData(options)) await recordedData(options);
  else if (!hasAof && !hasRdb) recordSeed(options.dir!, undefined);
  return startSeeded({ ...plan, options }, context);
}

/** Whether the data file was added after the folder's first start: it has left no record, and no key. */
async function lacksSeed(server: EmbeddedServer, options: CreateServerOptions): Promise<boolean> {
  if (recordedSeed(options.dir!) !== undefined || seedDigest(options.dataFile) === undefined)
    return false;
  const seeded = await startSeedAlone(options);
  if (seeded === undefined) return false;
  const keys = new Set(keysOf(seeded));
  await seeded.destroy();
  return keys.size > 0 && !keysOf(server).some((key) => keys.has(key));
}

/** @param only as for `startServer` */
async function startSeeded(
  plan: Plan,
  context: ServerContext,
  only?: CommandFilter,
): Promise<Controller> {
  const { kind, options } = plan;
  const target = await START[kind]()(options, context, only);
  if ('failsBack' in target) target.failsBack = plan.hasCommand === true;
  // The keys of a fixture belong to the initial data too.
  if (!('nodes' in target) && hasData(options) && !keepsLoadedData(target))
    keepAsInitialData(target);
  return new Controller(target);
}

/** Builds the initial data, and records that the folder is about to get it. */
async function recordedData(options: CreateServerOptions): Promise<DataCopy> {
  const digest = seedDigest(options.dataFile);
  const { commands, start } = await prepare('createServer', temporaryOptions(options));
  const copy = await copyOfInitialData(start, commands);
  recordSeed(options.dir!, digest);
  return copy;
}
