/**
 * Redis 8's checks of the HEXPIRE commands, HGETEX and HSETEX, with its error texts. With `redis-version` 8 or
 * later they run before field-options.ts parses the request. Unlike Valkey, Redis 8 allows no repeated expiry
 * option, and no combination of NX, XX, GT and LT. The commands for set members always get them.
 */
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { listOf, NO_TIME, TIME_OR_KEEPTTL, unknownArgument } from './field-list.js';
import { expiryAt, FieldOption, type FieldSyntax, optionAt, TIMES } from './field-options.js';

const MAX_FIELDS = 2 ** 31 - 1;
const { NX, XX, GT, LT, FNX, FXX, MNX, MXX, KEEPTTL, PERSIST } = FieldOption;
const CONDITIONS = FNX | FXX | MNX | MXX;
const LIFETIMES = TIMES | KEEPTTL | PERSIST;

const SHORT_LIST = new ReplyError('ERR wrong number of arguments');
const TIME_OR_PERSIST = new ReplyError(
  'ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified',
);
const TWO_TTL_CONDITIONS = new ReplyError('ERR Multiple condition flags specified');

/** Checks the arguments from index `from` on. @throws ReplyError */
export function checkAsRedis8(call: Call, from: number, syntax: FieldSyntax): void {
  const { args } = call;
  const list = listOf(call);
  const takesTime = (syntax.accepted & TIMES) !== 0;
  let bits = 0;
  let hasList = false;
  for (let i = from; i < args.count; i++) {
    if (args.is(i, list.keyword)) {
      if (hasList) throw list.repeated;
      hasList = true;
      if (!takesTime && i + 2 >= args.count) throw list.empty;
      if (++i === args.count) throw wrongArity(call.command.fullName);
      const badCount = takesTime ? list.badCount : syntax.badCount;
      i += syntax.width * args.intWithin(i, 1, MAX_FIELDS, badCount, badCount);
      if (i >= args.count) throw SHORT_LIST;
      continue;
    }
    const option = optionAt(args, i, syntax.accepted);
    if (option === 0) throw unknownArgument(args, i);
    if ((option & LIFETIMES) !== 0 && (bits & LIFETIMES) !== 0) throw twoLifetimes(syntax);
    if ((option & CONDITIONS) !== 0 && (bits & CONDITIONS) !== 0) throw list.twoConditions;
    bits |= option;
    if ((option & TIMES) === 0) continue;
    if (++i === args.count) throw NO_TIME;
    expiryAt(call, i, option);
  }
  if (!hasList) throw list.missing;
  const conditions = takesTime ? 0 : bits & (NX | XX | GT | LT);
  if ((conditions & (conditions - 1)) !== 0) throw TWO_TTL_CONDITIONS;
}

function twoLifetimes({ accepted }: FieldSyntax): ReplyError {
  return (accepted & PERSIST) === 0 ? TIME_OR_KEEPTTL : TIME_OR_PERSIST;
}
