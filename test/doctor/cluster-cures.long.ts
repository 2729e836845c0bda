/** Follows the doctor's cures for clusters, on respd and on Redis 8.8. */
import { followAll } from './cures/cure.js';
import { CLUSTER } from './cures/index.js';

followAll(CLUSTER);
