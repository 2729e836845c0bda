/** `createServer`: validates the options, starts a server in this process, and loads its data. */
import { Instance } from './instance.js';
import { keepAwake } from './keep-awake.js';
import type { CreateServerOptions } from './own-options.js';
import { prepare } from './preparation.js';
import { RunningServer } from './running-server.js';
import type { RespdServer } from './server-types.js';
import { seed } from './testing/seeding.js';

/**
 * Starts a Redis-compatible server in this process, and resolves when it is ready for clients.
 *
 * By default the server listens on a free port of 127.0.0.1, starts empty and writes no files. If `dir`,
 * `dbfilename`, `save` or `appendonly` is given, it first loads any existing RDB file or AOF.
 * @param options any redis.conf directive by name (`maxmemory: '100mb'`), and the library's own options
 * @throws ConfigError if an option is unknown or has an invalid value
 * @throws ListenError if the server cannot listen on an address
 * @throws TlsConfigError if TLS is enabled and the certificates cannot be used
 * @throws LoadError if an RDB file or AOF exists but cannot be loaded, or another server is using the AOF
 */
export function createServer(options: CreateServerOptions = {}): Promise<RespdServer> {
  return keepAwake(async () => {
    const { commands, start } = await prepare('createServer', options);
    const instance = new Instance(start);
    await instance.listen();
    try {
      await instance.load();
      instance.begin();
      await seed([instance], commands);
    } catch (error) {
      await instance.close();
      throw error;
    }
    return new RunningServer(instance);
  });
}
