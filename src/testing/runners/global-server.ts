/**
 * The server of a runner's global setup. In watch mode it outlives a run, and is replaced when a file of its initial
 * data has changed. vitest.ts is an ES module, and gets all its imports from this file of the CommonJS bundle.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type CreateServerOptions, hasFiles, writerOf } from '../../library/own-options.js';
import { builtFile } from '../../platform/built-file.js';
import { beginRun, guardConnections } from '../remote/connection-guard.js';
import type { Descriptor, Hosted } from '../remote/descriptor.js';
import { forgetWarnings } from '../remote/run-warnings.js';
import { startForRunner } from './start.js';

export { setVariables } from '../../library/environment.js';
export { testVariables } from '../remote/descriptor.js';

// A runner imports all global setups before it calls any, and an import can connect.
guardConnections();

const KEPT =
  'A file of the initial data has changed. The server of respd/vitest keeps its data until you restart vitest, because ' +
  'your global setup may depend on it. The servers of respd/isolate and respd/vitest/worker load the new file.';

export class GlobalServer {
  private hosted: Hosted | undefined = undefined;
  /** Set after the first start. */
  private descriptor: Descriptor | undefined = undefined;
  private filesVersion = '';

  constructor(
    private readonly options: CreateServerOptions | undefined,
    private readonly isPerWorker: boolean,
  ) {}

  /**
   * Called before each run. It sets the environment variables. An error in a later run would end watch mode, so that run gets the address of the closed
   * server instead, and its tests fail.
   * @throws the errors of `createServer`, in the first run
   */
  async prepare(): Promise<Descriptor> {
    this.endRun();
    const version = filesVersionOf(this.options ?? {});
    if (version !== this.filesVersion) await this.close();
    this.filesVersion = version;
    const layout = { isBesideTests: false, isPerWorker: this.isPerWorker };
    try {
      this.hosted ??= await startForRunner(withPortsOf(this.descriptor, this.options), layout);
      this.descriptor = this.hosted.descriptor;
    } catch (error) {
      if (this.descriptor === undefined) throw error;
      process.emitWarning(`This run has no server. ${(error as Error).message}`, {
        code: 'RESPD_RELOAD_FAILED',
      });
    }
    beginRun(this.descriptor);
    return this.descriptor;
  }

  /** Called instead of `prepare` before a later run, if the server must not be replaced. */
  keep(): void {
    this.endRun();
    const version = filesVersionOf(this.options ?? {});
    if (version !== this.filesVersion) process.emitWarning(KEPT, { code: 'RESPD_RELOAD_FAILED' });
    this.filesVersion = version;
  }

  endRun(): void {
    if (this.hosted !== undefined) forgetWarnings(this.hosted.descriptor);
  }

  async close(): Promise<void> {
    const { hosted } = this;
    this.endRun();
    this.hosted = undefined;
    await hosted?.close();
  }
}

/** A replacement keeps the ports, because the project's own global setup may have copied the address. */
function withPortsOf(
  earlier: Descriptor | undefined,
  options: CreateServerOptions | undefined,
): CreateServerOptions | undefined {
  if (earlier === undefined) return options;
  const { httpPort, port, tlsPort } = earlier;
  return {
    ...options,
    // Without a plain TCP port, `port` is the TLS port or 0.
    port: (port !== tlsPort && port) || undefined,
    ...(tlsPort > 0 && { 'tls-port': tlsPort }),
    ...(httpPort > 0 && { 'http-port': httpPort }),
  };
}

/** The size and time of the data file, and of an RDB file that the server does not write by itself. */
function filesVersionOf(options: CreateServerOptions): string {
  const { dataFile, dbfilename = 'dump.rdb', dir = '.' } = options;
  const isFixture = hasFiles(options) && writerOf(options) === undefined;
  const paths = [dataFile ?? '', isFixture ? join(String(dir), String(dbfilename)) : ''];
  const stats = paths.filter(existsSync).map((path) => statSync(path));
  return stats.map(({ ctimeMs, size }) => `${ctimeMs} ${size}`).join();
}

/** The path of first-setup.ts in the package. */
export const FIRST_SETUP = builtFile('first-setup.cjs');

/** Puts FIRST_SETUP in front of a project's setup files. */
export function addFirstSetup(setupFiles: readonly string[] | undefined): void {
  if (!Array.isArray(setupFiles) || Object.isFrozen(setupFiles)) return;
  if (!setupFiles.includes(FIRST_SETUP)) setupFiles.unshift(FIRST_SETUP);
}
