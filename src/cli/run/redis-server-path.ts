/** `respd run --redis-server`: for a command that starts `redis-server` by itself. */
import { accessSync, constants } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import { builtFile } from '../../platform/built-file.js';
import { systemErrorText } from '../../text/system-error.js';
import { UsageError } from '../usage-error.js';

/** Makes that name start respd. @throws UsageError */
export function putRedisServerOnPath(): void {
  const program = builtFile('../bin/path/redis-server');
  try {
    // A search of PATH would skip it, and find the real one.
    accessSync(program, constants.X_OK);
  } catch (error) {
    throw new UsageError(`--redis-server cannot run ${program}: ${systemErrorText(error)}`);
  }
  process.env['PATH'] = [dirname(program), process.env['PATH'] ?? []].flat().join(delimiter);
}
