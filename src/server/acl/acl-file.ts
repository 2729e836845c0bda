/**
 * Parses the ACL file: one `user` line per user, in the format of ACL LIST. Comments are not
 * allowed, because ACL SAVE would lose them.
 *
 *     user alice on #2bd806c9… ~cache:* resetchannels -@all +@read
 *     user default on nopass sanitize-payload ~* &* +@all
 *
 * The file is loaded atomically, and all its errors are reported together with their line numbers.
 *
 * Source of the error messages: ACLLoadFromFile in acl.c of Redis 7.2.
 */

import { isDoubtful, lookalikeAdvice, withPlainBlanks } from '../../text/lookalikes.js';
import { ownString } from '../../text/own-string.js';
import { fromLatin1, toLatin1 } from '../config/config-text.js';
import type { RuleContext } from './rules.js';
import { applyRule, hasBlanks, joinSelectors, newSelector, RuleError } from './rules.js';
import { User } from './user.js';

const NOTHING_CHANGED =
  'WARNING: ACL errors detected, no change to the previously active ACL rules was performed';
const AROUND_LINE = /^[ \t\r\n]+|[ \t\r\n]+$/g;
const AROUND_WORD = /^[\t\r\n]+|[\t\r\n]+$/g;

/**
 * @param text the file's content as latin1
 * @param file its configured name, for error messages
 * @returns the users by name, or the error messages
 */
export function readAclFile(
  text: string,
  file: string,
  context: RuleContext,
): Map<string, User> | string {
  const users = new Map<string, User>();
  let errors = '';
  text.split('\n').forEach((line, i) => {
    const content = line.replace(AROUND_LINE, '');
    if (content === '' || content.startsWith('#')) return;
    const place = { name: `${file}:${i + 1}`, line: i + 1 };
    const read = readLine(content, place, users, context);
    if (typeof read === 'string') errors += read;
    else users.set(read.name, read);
  });
  return errors === '' ? users : errors + NOTHING_CHANGED;
}

/** The location of a line, for error messages. */
interface Place {
  readonly name: string;
  readonly line: number;
}

type Users = ReadonlyMap<string, User>;

/**
 * Parses a line. If that fails, retries with Unicode lookalike spaces replaced by plain ones.
 * @returns the user, or the error message
 */
function readLine(content: string, place: Place, users: Users, context: RuleContext) {
  const text = fromLatin1(content);
  const advice = isDoubtful(text) ? lookalikeAdvice(text) : undefined;
  const read = readUser(content, place, users, context);
  if (advice === undefined) return read;
  if (typeof read !== 'string') {
    context.warn(`WARNING: ${place.name}: ${advice}`);
    return read;
  }
  const plain = readUser(
    toLatin1(withPlainBlanks(text)).replace(AROUND_LINE, ''),
    place,
    users,
    context,
  );
  return typeof plain === 'string' ? `${read}${advice} ` : plain;
}

function readUser(
  content: string,
  place: Place,
  users: Users,
  context: RuleContext,
): User | string {
  const [keyword, name, ...words] = content.split(' ').map(ownString);
  if (keyword !== 'user' || name === undefined) {
    return `${place.name} should start with user keyword followed by the username. `;
  }
  if (hasBlanks(name)) return `'${place.name}: username '${name}' contains invalid characters. `;
  if (users.has(name)) return `WARNING: Duplicate user '${name}' found on line ${place.line}. `;
  const user = new User(name, newSelector(context));
  const rules = joinSelectors(words);
  if (typeof rules === 'number') {
    return `${place.name}: Unmatched parenthesis in selector definition.`;
  }
  return applyAll(user, rules, place.name, context) || user;
}

function applyAll(
  user: User,
  rules: readonly string[],
  place: string,
  context: RuleContext,
): string {
  let errors = '';
  let isMisspelt = false;
  for (const word of rules) {
    const rule = word.replace(AROUND_WORD, '');
    const error = applyRule(context, user, rule);
    if (error === RuleError.UnknownCommand) {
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
