/**
 * The setup file that the global setups add in front of a project's own. It installs the connection guard.
 *
 * vitest builds a worker's environment from the `env` of several configurations, which can add a variable but not
 * remove one. So the variables that vitest.ts has provided are set again here.
 */
import { setVariables } from '../../library/environment.js';
import { guardConnections } from '../remote/connection-guard.js';
import { providedByVitest } from './vitest-context.js';

setVariables(providedByVitest().respdVariables ?? {});
guardConnections();
