/**
 * What a setup file needs from outside Jest's sandbox. A test file has a copy of `process`, but the
 * processes and threads that it starts get the environment of the real one.
 */
import { runInThisContext } from 'node:vm';
import { setVariables } from '../../library/environment.js';
import { useServer } from '../remote/connection-guard.js';
import { type Descriptor, testVariables } from '../remote/descriptor.js';

/** Not a dependency: Jest's `require` provides it, also with `injectGlobals: false`. */
const JEST_GLOBALS = '@jest/globals';

/** Whether the test file has ended. */
export const isTornDown: () => boolean = require(JEST_GLOBALS).jest.isEnvironmentTornDown;

/** Sets the variables of a server for this test file, and for what it starts. */
export function useServerForFile(descriptor: Descriptor): void {
  useServer(descriptor, isTornDown);
  const variables = testVariables(descriptor);
  const real: NodeJS.Process = runInThisContext('process');
  const { env } = real;
  const property = Object.getOwnPropertyDescriptor(real, 'env')!;
  const before = Object.fromEntries(Object.keys(variables).map((name) => [name, env[name]]));
  setVariables(variables, env);
  // The next file and the global teardown must get the old values. Jest has no event for the end of
  // a file, so the first read after it restores them.
  const restore = () => {
    setVariables(before, env);
    return Object.defineProperty(real, 'env', property);
  };
  Object.defineProperty(real, 'env', {
    get: () => (isTornDown() ? restore().env : env),
    set: (value) => Object.assign(restore(), { env: value }),
  });
}
