import { LoadError } from '../server/persistence/loading/data-loader.js';
import { keepAwake } from './keep-awake.js';
import { abandon, openServer } from './open-server.js';
import type { CreateServerOptions } from './own-options.js';
import { prepare } from './preparation.js';
import { RunningServer } from './running-server.js';
import type { RespdServer } from './server-types.js';
import { runFirstCommands } from './testing/first-data.js';

const STOPPED = 'a client has ended the server while its data were loaded';

/**
 * Starts a server. Data that were saved in `dir` are loaded if `dir`, `dbfilename`, `save` or
 * `appendonly` are given, before it resolves; without any of them it is empty.
 * @param options every directive of redis.conf by its name (`maxmemory: '100mb'`), and those of its type.
 *   `port: 0` (the default) takes a free port; `bind` is 127.0.0.1 by default.
 * @throws ConfigError for an option that is unknown or has a bad value
 * @throws ListenError when the address can't be listened on
 * @throws TlsConfigError when there is a tls-port, and the certificates can't be used
 * @throws LoadError when there are data that can't be loaded
 */
export function createServer(options: CreateServerOptions = {}): Promise<RespdServer> {
  return keepAwake(async () => {
    const { commands, start } = await prepare('createServer', options);
    const open = await openServer(start);
    try {
      if (open.hasFiles && !(await open.server.load())) throw new LoadError(STOPPED, undefined);
      open.server.begin();
      await runFirstCommands(open.server, commands);
    } catch (error) {
      await abandon(open);
      throw error;
    }
    return new RunningServer(open);
  });
}
