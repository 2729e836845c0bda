/** Re-exports the configuration types that commands may use. */
export type { Config } from '../config/config.js';
export { isRedisDialect, type JsonDialect } from '../config/directives/encoding.js';
export { isSensitive } from '../config/directives/index.js';
export {
  SEARCH_OPTIONS,
  searchDirectives,
  searchOptionValue,
} from '../config/directives/search.js';
export { describeDirectives } from '../config/info.js';
