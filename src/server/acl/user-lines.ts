/**
 * `user` lines of the config file, looked at while it is read: what is wrong with one is told with
 * its line. Whether commands exist is only asked when the users are made (Acl.loadAtStart), as in
 * Redis, where modules bring more of them in between.
 */
import type { CommandSpec } from '../api/command.js';
import { CommandTable } from '../command-table/command-table.js';
import type { Config } from '../config/config.js';
import { fromLatin1, toLatin1 } from '../config/config-text.js';
import type { FileRules } from '../config/file.js';
import { ruleContext } from './acl.js';
import { CommandIndex } from './command-index.js';
import { applyRule, joinSelectors, newSelector, RuleError } from './rules.js';
import { User } from './user.js';

/** What is wrong with a `user` line. */
interface UserLineError {
  readonly rule: string;
  readonly reason: string;
}

/** What the reader of a configuration asks about the rules of a `user` line (texts of a config file). */
export function userLineRules(
  specs: readonly CommandSpec[],
  config: Config,
): Required<Pick<FileRules, 'checkUser' | 'listUser'>> {
  let index: CommandIndex | undefined;
  const read = (words: readonly string[]): User | UserLineError => {
    index ??= new CommandIndex(new CommandTable(specs));
    const context = ruleContext(index, config, () => {});
    const user = new User('', newSelector(context));
    const rules = joinSelectors(words.map(toLatin1));
    if (typeof rules === 'number') return { rule: words[rules]!, reason: 'Wrong format' };
    for (const rule of rules) {
      const reason = applyRule(context, user, rule);
      if (reason !== undefined && reason !== RuleError.UnknownCommand) return { rule, reason };
    }
    return user;
  };
  return {
    checkUser(words) {
      const user = read(words);
      return user instanceof User ? undefined : user;
    },
    listUser: (words) => fromLatin1((read(words) as User).toRules()),
  };
}
