/** The handlers of all JSON commands. This file is loaded when the first of them runs. */
import type { Handler } from '../../../commands/declare/declare.js';
import * as arrays from './arrays.js';
import { clear, del } from './delete.js';
import { asReplyError } from './errors.js';
import { get, mget } from './get.js';
import * as inspect from './inspect.js';
import * as scalars from './scalars.js';
import { merge, mset, set } from './set.js';

const BY_NAME = {
  get,
  mget,
  set,
  mset,
  merge,
  del,
  forget: del,
  clear,
  ...arrays,
  ...inspect,
  ...scalars,
};

function guarded(handler: Handler): Handler {
  return (call) => {
    try {
      handler(call);
    } catch (error) {
      throw asReplyError(error);
    }
  };
}

export const jsonHandlers: Readonly<Record<string, Handler>> = Object.fromEntries(
  Object.entries(BY_NAME).map(([name, handler]) => [`json.${name}`, guarded(handler)]),
);
