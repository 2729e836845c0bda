/**
 * vitest's `globalSetup: 'respd/vitest'`: starts one server for all tests of a project, with the options in
 * `provide: { respd }`, and sets the environment variables. In the root configuration, it serves all projects that
 * have no server of their own.
 */
import type { CreateServerOptions } from '../library/own-options.js';
import {
  addFirstSetup,
  FIRST_SETUP,
  GlobalServer,
  hasPasswordWithoutAddress,
  redirectedVariables,
  setVariables,
  testVariables,
} from './global-server.js';

/** The part of vitest's `TestProject` that the setup uses. Before vitest 3, it has only `config` and `provide`. */
interface Project {
  readonly config: {
    readonly provide?: { readonly respd?: CreateServerOptions };
    readonly setupFiles?: readonly string[];
    readonly pool?: unknown;
    readonly browser?: { readonly enabled?: boolean };
    env?: Record<string, string | undefined>;
  };
  readonly vitest?: {
    readonly config?: Project['config'];
    readonly projects: readonly Pick<Project, 'config' | 'vite'>[];
  };
  readonly vite?: {
    readonly config: { readonly server: { readonly fs: { readonly allow: string[] } } };
  };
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
  const served = (project.isRootProject?.() && project.vitest?.projects) || [project];
  const servedConfigs = served.map((each) => each.config);
  const configs = [config, project.vitest?.config ?? {}, ...servedConfigs];
  const redirected = redirectedVariables(config, servedConfigs);
  const hasUsers = (options?.user ?? options?.aclfile) !== undefined;
  const keepsPassword =
    hasUsers || config.env?.['REDIS_PASSWORD'] === '' || hasPasswordWithoutAddress(configs);
  const prepare = async () => {
    const variables = testVariables(await server.prepare());
    setVariables(variables);
    const entries = Object.entries(variables)
      .filter(([name]) => !redirected.includes(name))
      .filter(
        ([name, value]) => value !== undefined || !(keepsPassword && name === 'REDIS_PASSWORD'),
      );
    // The setups of all projects share `process.env`, so each project also gets its own copy.
    config.env = { ...config.env };
    setVariables(Object.fromEntries(entries), config.env);
    // Before vitest 4, JSON would turn an undefined value into null.
    const provided = entries.map(([name, value]) => (value === undefined ? [name] : [name, value]));
    project.provide?.('respdVariables' as never, provided as never);
  };
  await prepare();
  project.onTestsRerun?.(prepare);
  for (const each of served) watchProject(each);
  return () => server.close();
}

function watchProject({ config, vite }: Pick<Project, 'config' | 'vite'>): void {
  if (!NODE_POOLS.includes(config.pool) || config.browser?.enabled) return;
  // In a DOM environment, Vite refuses to serve a file of a linked package unless it is listed.
  const allowed = vite?.config.server.fs.allow;
  allowed?.push(FIRST_SETUP.replaceAll('\\', '/'));
  if (allowed || FIRST_SETUP.includes('node_modules')) addFirstSetup(config.setupFiles);
}
