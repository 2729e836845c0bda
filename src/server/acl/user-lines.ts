/**
 * Validates the `user` and `role` lines of a config file while it is parsed, so that errors carry a
 * line number. Unknown commands and roles are detected only when the users are created
 * (Acl.loadAtStart), as in Redis, where modules may add commands in between.
 */
import type { CommandSpec } from '../api/command.js';
import { CommandTable } from '../command-table/command-table.js';
import type { Config } from '../config/config.js';
import { fromLatin1, toLatin1 } from '../config/config-text.js';
import type { AclKeyword } from '../config/declarations.js';
import type { FileRules } from '../config/file.js';
import { ruleContext } from './acl.js';
import { CommandIndex } from './command-index.js';
import { RuleSet } from './rule-set.js';
import { applyRule, joinSelectors, newSelector, RuleError, withDefaultChannels } from './rules.js';
import { User } from './user.js';

/** The invalid rule of a line, and the reason. */
interface UserLineError {
  readonly rule: string;
  readonly reason: string;
}

/** The config parser's callbacks for these lines. Strings use the config file's encoding. */
export function userLineRules(
  specs: readonly CommandSpec[],
  config: Config,
): Required<Pick<FileRules, 'checkUser' | 'listUser'>> {
  let index: CommandIndex | undefined;
  const read = (words: readonly string[], keyword: AclKeyword): RuleSet | UserLineError => {
    index ??= new CommandIndex(new CommandTable(specs));
    const anyRole = (name: string): RuleSet => new RuleSet(name, newSelector(context));
    const context = ruleContext(index, config, anyRole, () => {});
    const set = new (keyword === 'role' ? RuleSet : User)('', newSelector(context));
    const rules = joinSelectors(withDefaultChannels(context, set, words.map(toLatin1)));
    if (typeof rules === 'number') return { rule: words[rules]!, reason: 'Wrong format' };
    for (const rule of rules) {
      const reason = applyRule(context, set, rule);
      if (reason !== undefined && reason !== RuleError.UnknownCommand) return { rule, reason };
    }
    return set;
  };
  return {
    checkUser(words, keyword) {
      const set = read(words, keyword);
      return set instanceof RuleSet ? undefined : set;
    },
    listUser: (words, keyword) => fromLatin1((read(words, keyword) as RuleSet).toRules()),
  };
}
