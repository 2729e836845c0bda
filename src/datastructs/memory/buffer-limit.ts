/**
 * The largest Buffer that a value may occupy: the limit of Node.js 20. Later versions allow 2^53
 * bytes, but data written on one supported version must load on all of them.
 */
import { constants } from 'node:buffer';

export const MAX_BUFFER_BYTES = Math.min(constants.MAX_LENGTH, 2 ** 32);
