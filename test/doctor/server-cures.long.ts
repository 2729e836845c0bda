/** Follows the doctor's cures for servers, replicas and Sentinels, on respd and on Redis 8.8. */
import { followAll } from './cures/cure.js';
import { SERVERS } from './cures/index.js';

followAll(SERVERS);
