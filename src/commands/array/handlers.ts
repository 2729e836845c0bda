/** The handlers of the array commands, loaded lazily on first use. */

import { arop } from './aggregate.js';
import { argrep } from './grep.js';
import { arrayReads } from './read.js';
import { arrayWrites } from './write.js';

export const arrayHandlers = { ...arrayReads, ...arrayWrites, argrep, arop };
