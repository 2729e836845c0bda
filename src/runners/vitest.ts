/**
 * vitest's `globalSetup: 'respd/vitest'`: starts one server for all tests of a project, with the options in
 * `provide: { respd }`, and sets the environment variables. In the root configuration, it serves all projects that
 * have no server of their own.
 */
import type { CreateServerOptions } from '../library/own-options.js';
import { addFirstSetup, GlobalServer, setVariables, testVariables } from './global-server.js';

/** The part of vitest's `TestProject` that the setup uses. Before vitest 3, it has only `config` and `provide`. */
interface Project {
  readonly config: {
    readonly provide?: { readonly respd?: CreateServerOptions };
    readonly setupFiles?: readonly string[];
    readonly pool?: unknown;
    readonly browser?: { readonly enabled?: boolean };
    env?: Record<string, string | undefined>;
  };
  readonly vitest?: { readonly projects: readonly Pick<Project, 'config'>[] };
  isRootProject?(): boolean;
  provide?(name: never, value: never): void;
  onTestsRerun?(handler: () => Promise<void>): void;
}

/** Other pools, such as Cloudflare's, may not run on Node.js. */
const NODE_POOLS: readonly unknown[] = ['forks', 'threads', 'vmForks', 'vmThreads'];

export async function setup(project: Project = { config: {} }): Promise<() => Promise<void>> {
  const { config } = project;
  const options = config.provide?.respd;
  const server = new GlobalServer(options, false);
  const prepare = async () => {
    const variables = testVariables(await server.prepare());
    setVariables(variables);
    // The project's REDIS_PASSWORD may belong to an ACL user of this server.
    const hasUsers = (options?.user ?? options?.aclfile) !== undefined;
    const entries = Object.entries(variables).filter(
      ([name, value]) => value !== undefined || !(hasUsers && name === 'REDIS_PASSWORD'),
    );
    // The setups of all projects share `process.env`, so each project also gets its own copy.
    config.env = { ...config.env };
    setVariables(Object.fromEntries(entries), config.env);
    project.provide?.('respdVariables' as never, entries as never);
  };
  await prepare();
  project.onTestsRerun?.(prepare);
  const served = (project.isRootProject?.() && project.vitest?.projects) || [project];
  for (const { browser, pool, setupFiles } of served.map((each) => each.config))
    if (NODE_POOLS.includes(pool) && !browser?.enabled) addFirstSetup(setupFiles);
  return () => server.close();
}
