/** Follows the doctor's cures for synchronous groups. */
import { followAll } from './cures/cure.js';
import { GROUP } from './cures/index.js';

followAll(GROUP);
