/**
 * One server per directory, shared by all processes that name it. The server runs in a background process
 * (controls/directory-host.ts), which publishes its address in the directory. Each user holds it with a
 * connection to its control port, so it ends after the last of them, however that ends.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { URL } from 'node:url';
import { nodeDisk } from '../../formats/disk.js';
import { FORM_DEFAULTS, withDefaults } from '../../library/form-defaults.js';
import {
  expect,
  fingerprintOf,
  givenOptions,
  hasData,
  writerOf,
} from '../../library/own-options.js';
import { processExists } from '../../platform/processes.js';
import { setTimeout } from '../../platform/timers.js';
import { ControlConnection } from './connection.js';
import type { Descriptor, Plan, RunServer } from './descriptor.js';
import { type ErrorFields, reviveError } from './errors.js';
import { expectPortable, hostEnvironment, hostProgram } from './host-program.js';

export const ADDRESS_FILE_VERSION = 1;
const POLL_MS = 10;
/** After a crash, another program may have the port. */
const HOLD_TIMEOUT_MS = 2000;
const SLOW_JOIN_MS = 10_000;

export interface DirectoryData {
  readonly plan: Plan;
  /** The real path. */
  readonly dir: string;
  /** A digest of the options. */
  readonly fingerprint: string;
}

export interface AddressFile extends Omit<DirectoryData, 'plan'> {
  readonly version: number;
  readonly pid: number;
  /** The same under every path to the directory, and another in a copy. */
  readonly dirId: string | undefined;
  readonly descriptor: Descriptor;
  /** What the server has logged as warnings while it started. */
  readonly warnings: readonly string[];
}

export function addressPath(dir: string): string {
  return join(dir, 'respd-server.json');
}

/** Joins the server of `dir`, after starting it if there is none. */
export async function joinDirectory(
  plan: Plan,
  warn: (message: string) => void,
): Promise<RunServer> {
  expectPortable(plan.options);
  const { dir: path, ...given } = givenOptions(plan.options);
  expect('dir', typeof path === 'string' && path !== '', 'the path of a directory');
  expect('log', given.log === undefined, 'no logger, because the server runs in another process');
  mkdirSync(path!, { recursive: true });
  const dir = realpathSync(path!);
  const options = withDefaults(FORM_DEFAULTS.shared, { ...given, dir });
  // Any user can open the web UI.
  const wantsUi = given['http-port'] === 'any';
  if (wantsUi) delete given['http-port'];
  const { dataFileRuns } = plan;
  const fingerprint = createHash('sha256')
    .update(fingerprintOf(given) + (dataFileRuns ?? ''))
    .digest('hex');
  const { connection, file } = await holdOrStart(
    { plan: { ...plan, options, isShared: true }, dir, fingerprint },
    warn,
  );
  if (Object.keys(given).length > 0 && file.fingerprint !== fingerprint)
    warn(
      `The server of ${dir} is already running with other options. To apply the new options, end all commands and programs that use it.`,
    );
  for (const warning of file.warnings) warn(warning);
  if (hasData(given) && dataFileRuns !== 'always' && writerOf(options)) {
    const { seedWarning } = await import('../../library/seed-record.js');
    const warning = seedWarning(dir, given);
    if (warning !== undefined) warn(warning);
  }
  const { link } = connection;
  let { descriptor } = file;
  // A server that has ended does not answer these.
  const ask = (name: string) => connection.request([name]).catch(() => undefined);
  if (wantsUi && !descriptor.webUrl) {
    const webUrl = String((await ask('UI')) ?? '');
    if (webUrl) descriptor = { ...descriptor, webUrl, httpPort: Number(new URL(webUrl).port) };
    else warn(`The server of ${dir} could not open its web UI.`);
  }
  link.onClose = () => warn(`The server of ${dir} (process ${file.pid}) has ended unexpectedly.`);
  let closing: Promise<unknown> | undefined;
  return {
    descriptor,
    connections: () => ask('CONNECTIONS').then(Number),
    drain: async () => void (await ask('DRAIN')),
    isDrained: async () => Number(await ask('DRAINED')) !== 0,
    async close() {
      link.onClose = () => {};
      if (link.isOpen) closing ??= connection.request(['RELEASE']).finally(() => link.close());
      await closing;
    },
  };
}

async function holdOrStart(
  data: DirectoryData,
  warn: (message: string) => void,
): Promise<{ connection: ControlConnection; file: AddressFile }> {
  let host: ChildProcess | undefined;
  let failure: Error | undefined;
  let warnAtMs = performance.now() + SLOW_JOIN_MS;
  try {
    for (;;) {
      const file = readAddressFile(data.dir);
      const connection = file && (await tryHold(file.descriptor));
      if (connection !== undefined) return { connection, file: file! };
      if (failure !== undefined) throw failure;
      host ??= startProcess(data, (error) => {
        failure ??= error;
      });
      if (performance.now() > warnAtMs) {
        warn(
          `Still waiting for the server of ${data.dir}. It may be loading, or run in another container.`,
        );
        warnAtMs = Number.POSITIVE_INFINITY;
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  } finally {
    // Until now, the IPC channel has held the new server.
    if (host?.connected) host.disconnect();
    host?.unref();
  }
}

function startProcess(data: DirectoryData, onFailure: (error: Error) => void): ChildProcess {
  const host = spawn(process.execPath, [hostProgram()], {
    detached: true,
    windowsHide: true,
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    serialization: 'advanced',
    env: hostEnvironment(),
  });
  host.on('message', (fields: ErrorFields) => onFailure(reviveError(fields)));
  host.on('error', onFailure);
  host.on('close', (code, signal) =>
    onFailure(
      new Error(`The server of ${data.dir} ended while it was starting (${signal ?? code}).`),
    ),
  );
  try {
    host.send(data);
  } catch (error) {
    // An option cannot be serialized.
    onFailure(error as Error);
  }
  return host;
}

/** @returns undefined if the file is missing, damaged, or left over from another server */
function readAddressFile(dir: string): AddressFile | undefined {
  let file: AddressFile | null;
  try {
    file = JSON.parse(readFileSync(addressPath(dir), 'utf8'));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined || code === 'ENOENT') return undefined;
    throw error;
  }
  if (!file || (file.dir !== dir && file.dirId !== nodeDisk.fileId!(dir))) return undefined;
  if (!processExists(file.pid)) return undefined;
  if (file.version === ADDRESS_FILE_VERSION) return file;
  throw new Error(`Another version of respd is serving ${dir} (process ${file.pid}).`);
}

async function tryHold(descriptor: Descriptor): Promise<ControlConnection | undefined> {
  const connection = new ControlConnection(descriptor);
  using _timer = setTimeout(() => connection.link.close(), HOLD_TIMEOUT_MS);
  try {
    await connection.request(['HOLD']);
    return connection;
  } catch {
    connection.link.close();
    return undefined;
  }
}
