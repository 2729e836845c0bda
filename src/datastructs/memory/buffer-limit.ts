/**
 * The largest Buffer that a value may occupy. Node.js allows 2^53 bytes, but no release of respd
 * has stored more than 4 GiB in one.
 */
import { constants } from 'node:buffer';

export const MAX_BUFFER_BYTES = Math.min(constants.MAX_LENGTH, 2 ** 32);
