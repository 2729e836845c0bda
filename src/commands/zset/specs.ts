/** What the declarations of several sorted set commands have in common. */
import type { KeySpec, ReplySchema } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';

/** Which arguments are members, for MemberPrefetcher. */
export const ONE_MEMBER = { first: 2, step: 1 << 20 };
export const THIRD_MEMBER = { first: 3, step: 1 << 20 };
export const MEMBERS = { first: 2, step: 1 };
/** `score member [score member …]`, without options. */
export const PAIRS = { first: 3, step: 2 };

export const READ_KEY: KeySpec = oneKey(['RO', 'access']);

/** Members, alone or with their scores: flat in RESP2, pairs in RESP3. */
export const MEMBERS_REPLY: ReplySchema = {
  oneOf: [
    { arrayOf: 'bulk' },
    { arrayOf: { oneOf: ['bulk', 'double'] } },
    { arrayOf: { tuple: ['bulk', 'double'] } },
  ],
};
