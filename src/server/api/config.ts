/** The configuration as commands see it. */
export type { Config } from '../config/config.js';
export { isSensitive } from '../config/directives/index.js';
