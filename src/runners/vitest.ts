/**
 * vitest's `globalSetup: 'respd/vitest'`: starts one server for all tests of a project, with the options in
 * `provide: { respd }`, and sets the environment variables.
 */
import type { CreateServerOptions } from '../library/own-options.js';
import { setVariables, startForRunner, testVariables } from './start.js';

/** The part of vitest's `TestProject` that the setup uses. */
interface Project {
  readonly config: {
    readonly provide?: { readonly respd?: CreateServerOptions };
    env?: Record<string, string | undefined>;
  };
}

export async function setup({ config }: Project = { config: {} }): Promise<() => Promise<void>> {
  const layout = { isBesideTests: false, isPerWorker: false };
  const { descriptor, close } = await startForRunner(config.provide?.respd, layout);
  const variables = testVariables(descriptor);
  setVariables(variables);
  // The setups of all projects share `process.env`, so each project also gets its own copy.
  const defined = Object.entries(variables).filter(([, value]) => value !== undefined);
  config.env = { ...Object.fromEntries(defined), ...config.env };
  return close;
}
