/** The set commands. */

import type { CommandSpec } from '../../server/api/command.js';
import { saddex } from './add-ex.js';
import { sdiff, sdiffstore, sunion, sunionstore } from './combine.js';
import { sdiffcard, sintercard, sunioncard } from './count.js';
import { memberTtlCommands } from './expire.js';
import { sinter, sinterstore } from './intersect.js';
import { sadd, scard, sismember, smismember, smove, srem } from './members.js';
import { spop, srandmember } from './random.js';
import { smembers, sscan } from './read.js';

export const setCommands: readonly CommandSpec[] = [
  sadd,
  saddex,
  scard,
  sdiff,
  sdiffcard,
  sdiffstore,
  sinter,
  sintercard,
  sinterstore,
  sismember,
  smembers,
  smismember,
  smove,
  spop,
  srandmember,
  srem,
  sscan,
  sunion,
  sunioncard,
  sunionstore,
  ...memberTtlCommands,
];
