/** The handlers of all vector set commands. This file is loaded when the first of them runs. */
import { vadd, vrem, vsetattr } from './change.js';
import {
  vcard,
  vdim,
  vemb,
  vgetattr,
  vinfo,
  vismember,
  vlinks,
  vrandmember,
  vrange,
} from './read.js';
import { vsim } from './similar.js';

export const vectorSetHandlers = {
  vadd,
  vcard,
  vdim,
  vemb,
  vgetattr,
  vinfo,
  vismember,
  vlinks,
  vrandmember,
  vrange,
  vrem,
  vsetattr,
  vsim,
};
