/**
 * Parses the ACL file: one line per user or role, in the format of ACL LIST and in any order.
 *
 *     role reader ~* resetchannels -@all +@read
 *     user alice on #2bd806c9… ~cache:* resetchannels -@all +@read
 *     user default on nopass sanitize-payload ~* &* +@all
 *
 * The file is loaded atomically, and all its errors are reported together with their line numbers.
 *
 * Source of the error messages: ACLLoadFromFile in acl.c of Redis 7.2.
 */

import { isDoubtful, lookalikeAdvice, withPlainBlanks } from '../../text/lookalikes.js';
import { ownString } from '../../text/own-string.js';
import { ZEROED_ADVICE, zeroedPlace } from '../../text/zeroed-text.js';
import { fromLatin1, toLatin1 } from '../config/config-text.js';
import { RuleSet } from './rule-set.js';
import type { RuleContext } from './rules.js';
import {
  applyRule,
  hasBlanks,
  joinSelectors,
  newSelector,
  RuleError,
  roleNameError,
  withDefaultChannels,
} from './rules.js';
import { User } from './user.js';

const NOTHING_CHANGED =
  'WARNING: ACL errors detected, no change to the previously active ACL rules was performed';
const AROUND_LINE = /^[ \t\r\n]+|[ \t\r\n]+$/g;
const AROUND_WORD = /^[\t\r\n]+|[\t\r\n]+$/g;

interface AclFile {
  readonly users: Map<string, User>;
  readonly roles: Map<string, RuleSet>;
}

/**
 * @param text the file's content as latin1
 * @param file its configured name, for error messages
 * @returns the users and roles by name, or the error messages
 */
export function readAclFile(text: string, file: string, server: RuleContext): AclFile | string {
  const damage = zeroedPlace(text);
  if (damage !== undefined)
    return `${file} is damaged at ${damage}. ${ZEROED_ADVICE} ${NOTHING_CHANGED}`;
  const found: AclFile = { users: new Map(), roles: new Map() };
  const context = { ...server, role: (name: string) => found.roles.get(name) };
  const lines = text.split('\n').map((line) => line.replace(AROUND_LINE, ''));
  let errors = '';
  for (const takesRoles of [true, false]) {
    lines.forEach((content, i) => {
      if (content === '' || content.startsWith('#')) return;
      if (/^\W*role/.test(content) !== takesRoles) return;
      const read = readLine(content, { name: `${file}:${i + 1}`, line: i + 1 }, found, context);
      if (typeof read === 'string') errors += read;
      else if (read instanceof User) found.users.set(read.name, read);
      else found.roles.set(read.name, read);
    });
  }
  return errors === '' ? found : errors + NOTHING_CHANGED;
}

/** The location of a line, for error messages. */
interface Place {
  readonly name: string;
  readonly line: number;
}

/**
 * Parses a line. If that fails, retries with Unicode lookalike spaces replaced by plain ones.
 * @returns the user or role, or the error message
 */
function readLine(content: string, place: Place, found: AclFile, context: RuleContext) {
  const text = fromLatin1(content);
  const advice = isDoubtful(text) ? lookalikeAdvice(text) : undefined;
  const read = readRules(content, place, found, context);
  if (advice === undefined) return read;
  if (typeof read !== 'string') {
    context.warn(`WARNING: ${place.name}: ${advice}`);
    return read;
  }
  const plain = readRules(
    toLatin1(withPlainBlanks(text)).replace(AROUND_LINE, ''),
    place,
    found,
    context,
  );
  return typeof plain === 'string' ? `${read}${advice} ` : plain;
}

function readRules(
  content: string,
  place: Place,
  found: AclFile,
  context: RuleContext,
): RuleSet | string {
  const [keyword, name, ...words] = content.split(' ').map(ownString);
  const isRole = keyword === 'role';
  if (isRole) {
    if (name === undefined) return `${place.name}: a role line requires a role name. `;
    const error = roleNameError(name);
    if (error !== undefined) return `${place.name}: invalid role name '${name}': ${error}. `;
  } else if (keyword !== 'user' || name === undefined) {
    return `${place.name} should start with user keyword followed by the username. `;
  }
  if (hasBlanks(name)) return `'${place.name}: username '${name}' contains invalid characters. `;
  if ((isRole ? found.roles : found.users).has(name))
    return `WARNING: Duplicate ${keyword} '${name}' found on line ${place.line}. `;
  const set = new (isRole ? RuleSet : User)(name, newSelector(context));
  const rules = joinSelectors(withDefaultChannels(context, set, words));
  if (typeof rules === 'number') {
    return `${place.name}: Unmatched parenthesis in selector definition.`;
  }
  const where = isRole ? `${place.name}: Error in role '${name}'` : place.name;
  return applyAll(set, rules, where, context) || set;
}

function applyAll(
  set: RuleSet,
  rules: readonly string[],
  place: string,
  context: RuleContext,
): string {
  let errors = '';
  let isMisspelt = false;
  for (const word of rules) {
    const rule = word.replace(AROUND_WORD, '');
    const error = applyRule(context, set, rule);
    if (error === RuleError.UnknownCommand || error === RuleError.NoSuchRole) {
      errors += `${place}: Error in applying operation '${rule}': ${error}. `;
    } else if (error !== undefined && !isMisspelt) {
      // Later errors may only follow from this one. The rule is not quoted, as it may be a
      // password.
      errors += `${place}: ${error}. `;
      isMisspelt = true;
    }
  }
  return errors;
}
