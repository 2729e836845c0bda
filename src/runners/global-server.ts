/**
 * The server of a runner's global setup. In watch mode it outlives a run, and is replaced when a file of its initial
 * data has changed. vitest.ts is an ES module, and gets all its imports from this file of the CommonJS bundle.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { type CreateServerOptions, hasFiles, writerOf } from '../library/own-options.js';
import type { Descriptor, Hosted } from '../library/remote/descriptor.js';
import { forgetWarnings } from '../library/remote/run-warnings.js';
import { builtFile } from '../platform/built-file.js';
import { orNone } from '../platform/or-none.js';
import { startForRunner } from './start.js';

export { setVariables } from '../library/environment.js';
export { testVariables } from '../library/remote/descriptor.js';

export class GlobalServer {
  private hosted: Hosted | undefined = undefined;
  private filesVersion = '';

  constructor(
    private readonly options: CreateServerOptions | undefined,
    private readonly isPerWorker: boolean,
  ) {}

  /** Called before each run. @throws the errors of `createServer` */
  async prepare(): Promise<Descriptor> {
    this.endRun();
    const version = filesVersionOf(this.options ?? {});
    if (version !== this.filesVersion) await this.close();
    this.filesVersion = version;
    const layout = { isBesideTests: false, isPerWorker: this.isPerWorker };
    this.hosted ??= await startForRunner(this.options, layout);
    return this.hosted.descriptor;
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

/** The size and time of the data file, and of an RDB file that the server does not write by itself. */
function filesVersionOf(options: CreateServerOptions): string {
  const { dataFile, dbfilename = 'dump.rdb', dir = '.' } = options;
  const isFixture = hasFiles(options) && writerOf(options) === undefined;
  const stats = [
    ...orNone(() => [statSync(dataFile!)]),
    ...orNone(() => (isFixture ? [statSync(join(dir, dbfilename))] : [])),
  ];
  return stats.map(({ ctimeMs, size }) => `${ctimeMs} ${size}`).join();
}

/** Puts first-setup.ts in front of a project's setup files. */
export function addFirstSetup(setupFiles: readonly string[] | undefined): void {
  const file = builtFile('first-setup.cjs');
  if (!Array.isArray(setupFiles) || Object.isFrozen(setupFiles)) return;
  if (!setupFiles.includes(file)) setupFiles.unshift(file);
}
