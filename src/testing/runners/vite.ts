/**
 * `respd/vite`: a plugin that runs a shared server for as long as Vite's dev server. On a restart, Vite creates
 * the new dev server before it closes the old one, so a reference count keeps respd open in between.
 */
import type { EmbeddedServer } from '../../library/embedded-server.js';
import type { RespdServer } from '../../library/server-types.js';
import { type SharedServerOptions, sharedServer } from '../../library/shared-server.js';

/** The part of Vite's `ViteDevServer` that the plugin uses. */
interface DevServer {
  readonly config: {
    readonly plugins: readonly { readonly name: string }[];
    readonly logger: { info(message: string): void };
  };
}

/** A Vite plugin, declared structurally so that Vite's types are not required. */
export interface RespdPlugin {
  readonly name: string;
  readonly apply: 'serve';
  readonly enforce: 'pre';
  configureServer(vite: DevServer): Promise<void>;
  closeBundle(): Promise<void>;
}

/** The number of dev servers that use each server. */
const references = new WeakMap<RespdServer, number>();

/**
 * Starts a server with Vite's dev server, and sets REDIS_URL, REDIS_HOST, REDIS_PORT and REDIS_PASSWORD for
 * server-side code. The plugin does nothing in a build, in a preview, or under vitest.
 */
export function respd(options: SharedServerOptions = {}): RespdPlugin {
  let server: RespdServer | undefined;
  return {
    name: 'respd',
    apply: 'serve',
    enforce: 'pre',
    async configureServer({ config }) {
      // vitest reads the same configuration, but tests must not get the development data or port.
      if (config.plugins.some(({ name }) => /^vitest\b/.test(name))) return;
      server = await sharedServer({ ...options, keepsProcess: options.keepsProcess ?? false });
      const count = references.get(server) ?? 0;
      references.set(server, count + 1);
      const url = server.url.replace(/(?<=\/\/)default:.*@|\?password=.*/, '');
      if (count > 0) return;
      config.logger.info(`  respd is listening on ${url}`);
      const { webUrl } = server as EmbeddedServer;
      if (webUrl) config.logger.info(`  respd's web UI is at ${webUrl}`);
    },
    async closeBundle(this: { readonly environment: { readonly name: string } }) {
      // Vite calls this hook once per environment.
      if (server === undefined || this.environment.name !== 'client') return;
      const count = references.get(server)! - 1;
      references.set(server, count);
      if (count === 0) await server.close();
    },
  };
}
