/**
 * The setup file that the global setups add in front of a project's own. It watches for connections to other servers.
 *
 * vitest builds a worker's environment from the options of several configurations, which can add a variable but not
 * remove one. So the replacements that vitest.ts has provided are applied here. They leave alone what the project's own
 * global setup has set.
 */
import { watchConnections } from '../library/remote/other-servers.js';
import { providedByVitest } from './vitest-context.js';
import { applyReplacements } from './vitest-env.js';

applyReplacements(providedByVitest().respdReplacements ?? [], process.env);
watchConnections();
