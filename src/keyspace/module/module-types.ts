/** Who reads the values of each type, by its name in dumps. */
import { onDemand } from '../../platform/on-demand.js';
import { loadJson } from '../json/load.js';
import type { ModuleLoad } from './module-value.js';

export const MODULE_TYPES = new Map<string, () => ModuleLoad>([
  ['ReJSON-RL', () => onDemand(loadJson)],
]);
