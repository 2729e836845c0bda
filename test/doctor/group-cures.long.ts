/** Follows the doctor's cures for synchronous groups. */
import { Servers } from '../scenarios/servers.js';
import { followOn } from './cures/cure.js';
import { GROUP } from './cures/index.js';

followOn(new Servers('respd'), GROUP);
