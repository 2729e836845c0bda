/**
 * vitest's `globalSetup: 'respd/vitest'`: starts one server for all tests of a project, with the options in
 * `provide: { respd }`, and sets the environment variables. In the root configuration, it serves all projects that
 * have no server of their own.
 */
import type { CreateServerOptions } from '../library/own-options.js';
import {
  addFirstSetup,
  applyReplacements,
  changesOf,
  FIRST_SETUP,
  GlobalServer,
  replacementsOf,
  setVariables,
  testVariables,
} from './global-server.js';
import type { Replacement } from './vitest-env.js';

/** The part of vitest's `TestProject` that the setup uses. Before vitest 3, it has only `config` and `provide`. */
interface Project {
  readonly config: {
    readonly provide?: { readonly respd?: CreateServerOptions };
    readonly globalSetup?: string | readonly string[];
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
  const configs = [config, project.vitest?.config ?? {}, ...served.map((each) => each.config)];
  const hasUsers = (options?.user ?? options?.aclfile) !== undefined;
  const descriptor = await server.prepare();
  const first = testVariables(descriptor);
  const replacements = replacementsOf(configs, descriptor, hasUsers);
  setVariables(first);
  // The setups of all projects share `process.env`, so each project also gets its own copy.
  const defined = Object.entries(first).filter(([, value]) => value !== undefined);
  config.env = { ...Object.fromEntries(defined), ...config.env };
  applyReplacements(replacements, config.env);
  if (first['REDIS_PASSWORD'] === undefined) replacements.push(...otherPasswords(project));
  const provide = (all: Replacement[]) =>
    project.provide?.('respdReplacements' as never, all as never);
  provide(replacements);
  let current = first;
  project.onTestsRerun?.(async () => {
    if (configs.some(hasOwnGlobalSetup)) return server.keep();
    const next = testVariables(await server.prepare());
    for (const env of [process.env, config.env!]) applyReplacements(changesOf(current, next), env);
    current = next;
    // The workers of vitest 3 keep starting with the root's first values.
    provide([...replacements, ...changesOf(first, next)]);
  });
  for (const each of served) watchProject(each);
  return () => server.close();
}

/** vitest runs a global setup only once, so a new server would lack its keys, and end its connections. */
function hasOwnGlobalSetup({ globalSetup = [] }: Project['config']): boolean {
  return [globalSetup].flat().some((file) => !/[\\/]dist[\\/]vitest\.js$/.test(file));
}

/** The setup of another project leaves its server's password in `process.env`. */
function otherPasswords({ config, vitest }: Project): Replacement[] {
  const passwords = (vitest?.projects ?? []).map((each) => each.config.provide?.respd?.requirepass);
  return passwords
    .filter((password) => password !== undefined && password !== config.env?.['REDIS_PASSWORD'])
    .map((password) => ['REDIS_PASSWORD', String(password)]);
}

function watchProject({ config, vite }: Pick<Project, 'config' | 'vite'>): void {
  if (!NODE_POOLS.includes(config.pool) || config.browser?.enabled) return;
  // In a DOM environment, Vite refuses to serve a file of a linked package unless it is listed.
  const allowed = vite?.config.server.fs.allow;
  allowed?.push(FIRST_SETUP.replaceAll('\\', '/'));
  if (allowed || FIRST_SETUP.includes('node_modules')) addFirstSetup(config.setupFiles);
}
