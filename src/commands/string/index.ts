/** The string commands, in the order COMMAND lists them. */

import type { CommandSpec } from '../../server/api/command.js';
import { delex, delifeq, digest } from './compare.js';
import { get, getdel, getex } from './get.js';
import { decr, decrby, incr, incrby } from './increment.js';
import { increx } from './increment-ex.js';
import { incrbyfloat } from './increment-float.js';
import { lcs } from './lcs.js';
import { mget, mset, msetex, msetnx } from './multi-key.js';
import { append, getrange, setrange, strlen, substr } from './range.js';
import { getset, psetex, set, setex, setnx } from './set.js';

export const stringCommands: readonly CommandSpec[] = [
  append,
  decr,
  decrby,
  delex,
  delifeq,
  digest,
  get,
  getdel,
  getex,
  getrange,
  getset,
  incr,
  incrby,
  incrbyfloat,
  increx,
  lcs,
  mget,
  mset,
  msetex,
  msetnx,
  psetex,
  set,
  setex,
  setnx,
  setrange,
  strlen,
  substr,
];
