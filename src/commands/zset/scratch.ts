/**
 * The shared views through which handlers access sorted sets. Each command opens them anew; their
 * state does not carry over.
 */
import { scratch } from '../../datastructs/memory/scratch.js';
import { ZsetReader, ZsetWriter } from '../../keyspace/zset/open.js';

export const reader = scratch(new ZsetReader());
export const writer = scratch(new ZsetWriter());
