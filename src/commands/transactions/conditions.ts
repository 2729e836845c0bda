/** The conditions of EXEC, as in Valkey 9.2: `IFEQ key value`, `IFNE key value`, `NX key`, `XX key`. */
import { isString } from '../../keyspace/kinds.js';
import type { Args } from '../../resp/args.js';
import { execAborted, WRONG_TYPE } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { KeyRange } from '../../server/api/declaration.js';
import { keyRange } from '../../server/api/keys.js';
import { isComparisonMet } from '../string/compare.js';
import { optionAt, SetOption } from '../string/options.js';

const WITH_VALUE = SetOption.IfEq | SetOption.IfNe;
const CONDITIONS = WITH_VALUE | SetOption.Nx | SetOption.Xx;

export function hasConditions(args: Args): boolean {
  return args.count > 1 && (optionAt(args, 1) & CONDITIONS) !== 0;
}

/** The key of each condition, or none if one is malformed. */
export function conditionKeys(args: Args): KeyRange[] {
  const keys: KeyRange[] = [];
  for (let i = 1; i < args.count;) {
    const option = optionAt(args, i);
    keys.push(keyRange(['RO', 'access'], i + 1));
    i += (option & WITH_VALUE) === 0 ? 2 : 3;
    if ((option & CONDITIONS) === 0 || i > args.count) return [];
  }
  return keys;
}

/** @returns a test of all conditions. It and the parsing discard the transaction on an error. */
export function parseConditions(call: Call): () => boolean {
  const keys = conditionKeys(call.args);
  if (keys.length === 0) abort(call, 'invalid check condition syntax');
  return () => keys.every(({ first }) => isMet(call, first));
}

function isMet(call: Call, key: number): boolean {
  const option = optionAt(call.args, key - 1);
  const e = call.readNoStats(key);
  if ((option & WITH_VALUE) === 0) return (e === 0) === (option === SetOption.Nx);
  if (e !== 0 && !isString(call.db.kind(e))) abort(call, WRONG_TYPE.text);
  return isComparisonMet(call, e, option, key + 1);
}

function abort({ client, server }: Call, reason: string): never {
  server.transactions.reset(client);
  throw new ReplyError(execAborted(reason));
}
