/**
 * What the setups for vitest and Jest share: they start a server after rejecting the options that
 * cannot work in their layout of processes. The setup files that are ES modules get all their imports from
 * this file, which is part of the CommonJS bundle.
 */
import { type CreateServerOptions, expect, writerOf } from '../../library/own-options.js';
import type { Hosted } from '../remote/descriptor.js';
import { startForTests } from '../remote/setup-test-server.js';

export { useServer } from '../remote/connection-guard.js';
export { isolate, setupTestServer } from '../remote/setup-test-server.js';
export { providedByVitest } from './vitest-context.js';

export interface RunnerLayout {
  /** Whether the setup runs in the same thread and context as the tests. */
  readonly isBesideTests: boolean;
  /** Whether other servers start with the same options. */
  readonly isPerWorker: boolean;
}

/** @throws the errors of `createServer` */
export async function startForRunner(
  options: CreateServerOptions | undefined,
  { isBesideTests, isPerWorker }: RunnerLayout,
): Promise<Hosted> {
  expect(
    'clock',
    isBesideTests || options?.clock !== 'date',
    "'real' or 'manual', because the fake timers of a test do not reach the server of a global setup",
  );
  const writer = isPerWorker && writerOf(options ?? {});
  if (writer)
    expect(
      writer,
      false,
      'no persistence, because the servers of all workers would write the same files',
    );
  return startForTests(options);
}
