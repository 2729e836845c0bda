/**
 * vitest's `globalSetup: 'respd/vitest'`: starts one server for all tests of a project, with the options in
 * `provide: { respd }`, and sets the environment variables. In the root configuration, it serves all projects that
 * have no server of their own.
 */
import type { CreateServerOptions } from '../../library/own-options.js';
import type { Descriptor } from '../remote/descriptor.js';
import {
  addFirstSetup,
  FIRST_SETUP,
  GlobalServer,
  setVariables,
  testVariables,
} from './global-server.js';

/** The part of vitest's `TestProject` that the setup uses. */
interface Project {
  readonly config: {
    readonly provide?: { readonly respd?: CreateServerOptions };
    readonly globalSetup?: string | readonly string[];
    readonly setupFiles?: readonly string[];
    readonly pool?: unknown;
    readonly browser?: { readonly enabled?: boolean };
    env?: Record<string, string | undefined>;
  };
  readonly vitest: {
    readonly config: Project['config'];
    readonly projects: readonly Pick<Project, 'config' | 'vite'>[];
  };
  readonly vite: {
    readonly config: { readonly server: { readonly fs: { readonly allow: string[] } } };
  };
  isRootProject(): boolean;
  provide(name: never, value: never): void;
  onTestsRerun(handler: () => Promise<void>): void;
}

/** Other pools, such as Cloudflare's, may not run on Node.js. */
const NODE_POOLS: readonly unknown[] = ['forks', 'threads', 'vmForks', 'vmThreads'];

export async function setup(project: Project): Promise<() => Promise<void>> {
  if (!project.isRootProject) throw new Error('respd/vitest needs vitest 4 or later.');
  const { config, vitest } = project;
  const server = new GlobalServer(config.provide?.respd, false);
  const served = project.isRootProject() ? vitest.projects : [project];
  const configs = [config, vitest.config, ...served.map((each) => each.config)];
  publish(project, await server.prepare());
  project.onTestsRerun(async () => {
    if (configs.some(hasOwnGlobalSetup)) server.keep();
    else publish(project, await server.prepare());
  });
  for (const each of served) guardProject(each);
  return () => server.close();
}

/** The setups of all projects share `process.env`, so each project also gets its own copy of the variables. */
function publish(project: Project, descriptor: Descriptor): void {
  const variables = testVariables(descriptor);
  project.provide('respdVariables' as never, variables as never);
  // For the pools that do not run first-setup.ts.
  project.config.env ??= {};
  setVariables(variables, project.config.env);
}

/** vitest runs a global setup only once, so a new server would lack its keys, and end its connections. */
function hasOwnGlobalSetup({ globalSetup = [] }: Project['config']): boolean {
  return [globalSetup].flat().some((file) => !/[\\/]dist[\\/]vitest\.js$/.test(file));
}

function guardProject({ config, vite }: Pick<Project, 'config' | 'vite'>): void {
  if (!NODE_POOLS.includes(config.pool) || config.browser?.enabled) return;
  // In a DOM environment, Vite refuses to serve a file of a linked package unless it is listed.
  vite.config.server.fs.allow.push(FIRST_SETUP.replaceAll('\\', '/'));
  addFirstSetup(config.setupFiles);
}
