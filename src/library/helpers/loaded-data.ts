/** `test-reset-keeps-loaded-data`: `reset` returns to the data that the server had when it first became ready. */
import { join } from 'node:path';
import { nodeDisk } from '../../formats/disk.js';
import { ConfigError } from '../../server/config/config-error.js';
import type { EmbeddedServer } from '../embedded-server.js';
import { hasFiles, type StartOptions, writerOf } from '../own-options.js';

export const KEEPS_LOADED_DATA = 'test-reset-keeps-loaded-data';

/**
 * A server that saves may start in an empty folder. For any other, a missing file is a mistake.
 * @throws ConfigError
 */
export function expectLoadedFiles({ core }: EmbeddedServer, options: StartOptions): void {
  if (!core.config.values[KEEPS_LOADED_DATA]) return;
  const place = { directive: KEEPS_LOADED_DATA };
  if (!hasFiles(options))
    throw new ConfigError('CONFLICT', 'the server loads no files; set dir to their folder', place);
  const path = join(core.config.values.dir, core.config.values.dbfilename);
  if (writerOf(options) === undefined && !nodeDisk.isFile(path))
    throw new ConfigError('CONFLICT', `there is no ${path}, and an AOF needs appendonly`, place);
}
