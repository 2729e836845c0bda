/** Starts the server or deployment of a plan, and keeps its initial data for RESPD RESET. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { manifestName } from '../../persistence/aof/manifest.js';
import { onDemand } from '../../platform/on-demand.js';
import { DIRECTIVES } from '../../server/config/directives/index.js';
import { startServer } from '../create-server.js';
import { startCluster } from '../deployments/cluster.js';
import { startSentinels } from '../deployments/sentinels.js';
import type { ServerContext } from '../embedded-boot.js';
import type { CreateServerOptions } from '../own-options.js';
import type { Plan } from '../remote/descriptor.js';
import type { DataCopy } from '../testing/data-copy.js';
import { Controller } from './controller.js';

const START = {
  server: () => startServer,
  cluster: () => onDemand(startCluster),
  sentinels: () => onDemand(startSentinels),
};
/** The options that name a server's addresses and files. */
const EXCLUSIVE =
  /port$|^tls|^(aclfile|appendonly|bind|dbfilename|dir|files|logfile|replicaof|save|unixsocket)$/;
/** The commands whose effect is not saved with the data, so that each start needs them. */
const UNSAVED = /^(acl|config|ft\.config|script)\b/i;
/** All commands but those that could make a temporary server use files or ports. */
const NO_SETTINGS = /^(?!(acl|config)\b)/i;

/** @throws the errors of `createServer` */
export async function startTarget(plan: Plan, context: ServerContext): Promise<Controller> {
  const { isShared, kind, options } = plan;
  const hasData = options.data !== undefined || options.dataFile !== undefined;
  const seedsOnce = hasData && isShared;
  if (seedsOnce && dataPaths(options).some(existsSync)) {
    const controller = new Controller(await startServer(options, context, UNSAVED));
    let initial: DataCopy | undefined;
    controller.initial = async () => (initial ??= await initialData(options));
    return controller;
  }
  // A mistake in the data must not leave a folder that counts as seeded.
  if (seedsOnce) await initialData(options);
  const controller = new Controller(await START[kind]()(options, context));
  controller.failsBack = plan.hasCommand === true;
  const initial = hasData ? controller.snapshot() : undefined;
  controller.initial = initial && (async () => initial);
  return controller;
}

/** The files that a server would load. */
function dataPaths(options: CreateServerOptions): string[] {
  const [rdb, folder, aof] = (['dbfilename', 'appenddirname', 'appendfilename'] as const).map(
    (name) => options[name] ?? DIRECTIVES[name].default,
  );
  return [rdb!, aof!, join(folder!, manifestName(aof!))].map((name) => join(options.dir!, name));
}

/** Builds the initial data on a temporary server. */
async function initialData(options: CreateServerOptions): Promise<DataCopy> {
  const rest = Object.entries(options).filter(([name]) => !EXCLUSIVE.test(name));
  const server = await startServer(Object.fromEntries(rest), {}, NO_SETTINGS);
  const copy = server.snapshot();
  await server.destroy();
  return copy;
}
