/** What the declarations of several geo commands have in common. */
import type { ReplySchema } from '../../server/api/command.js';

export const COUNT = '[count-block: (COUNT count:int) [ANY]]';
/** Like `COUNT`, for commands that predate `ANY`. */
export const COUNT_SINCE = '[count-block: (COUNT count:int) [ANY]@6.2.0]';

export const WITH = '[WITHCOORD] [WITHDIST] [WITHHASH]';

/** Longitude and latitude; bulk strings in RESP2. */
export const COORDINATES: ReplySchema = {
  oneOf: [{ tuple: ['bulk', 'bulk'] }, { tuple: ['double', 'double'] }],
};

/** Members, alone or with what the options ask for. */
export const MEMBERS_REPLY: ReplySchema = {
  oneOf: [
    { arrayOf: 'bulk' },
    { arrayOf: { arrayOf: { oneOf: ['bulk', 'integer', COORDINATES] } } },
  ],
};
