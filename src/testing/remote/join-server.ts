/** `joinServer`: the library's way to the shared server of a directory. */
import { setVariables, variablesOf } from '../../library/environment.js';
import { type CreateServerOptions, expect } from '../../library/own-options.js';
import { joinDirectory } from './directory.js';
import { closableHandle } from './spawn.js';
import type { SpawnedServer } from './types.js';

/**
 * Connects to the server of a directory, after starting it in the background if there is none, and sets
 * REDIS_URL and the related variables. The server has an AOF by default. It ends when the last process that has
 * joined it has called `close` or ended.
 */
export async function joinServer(
  options: CreateServerOptions & { dir: string; dataFileRuns?: 'always' | 'once' | undefined },
): Promise<SpawnedServer> {
  const { dataFileRuns, ...rest } = options ?? {};
  expect(
    'dataFileRuns',
    [undefined, 'always', 'once'].includes(dataFileRuns),
    "'always' or 'once'",
  );
  const hosted = await joinDirectory({ kind: 'server', options: rest, dataFileRuns }, (message) =>
    process.emitWarning(message, { code: 'RESPD_SHARED_SERVER' }),
  );
  setVariables(variablesOf(hosted.descriptor.url));
  return closableHandle(hosted);
}
