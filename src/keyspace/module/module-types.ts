/** Who reads the values of each type, by its name in dumps. */
import type { ModuleLoad } from './module-value.js';

export const MODULE_TYPES = new Map<string, () => ModuleLoad>([]);
