/** What CONFIG INFO reports about directives, in the terms of Valkey 9.2. */
import type { Config } from './config.js';
import type { RegisteredName } from './directives/index.js';

type Fields = Record<string, string | readonly string[]>;

/** One entry for each name that a pattern matches, sorted by name. */
export function describeDirectives(config: Config, patterns: readonly string[]): Fields[] {
  const found = new Set<RegisteredName>();
  for (const pattern of patterns)
    for (const [, registered] of config.matching(pattern)) found.add(registered);
  return [...found].sort((a, b) => (a.name < b.name ? -1 : 1)).map((one) => describe(config, one));
}

function describe(
  { follows }: Config,
  { directive, isPrimary, name, primary }: RegisteredName,
): Fields {
  const { denyWhileLoading: denial, kind } = directive;
  const flags = Object.entries({
    immutable: directive.immutable,
    sensitive: directive.sensitive,
    'multi-arg': kind.takesMany,
    hidden: directive.hidden,
    protected: directive.protected,
    'deny-loading': typeof denial === 'object' ? !follows[denial.unless] : denial,
    alias: !isPrimary,
    volatile: directive.alwaysApplies,
  }).flatMap(([flag, isSet]) => (isSet ? [flag] : []));
  const alias = isPrimary ? directive.alias : primary;
  return { name, type: 'special', flags, ...(alias && { alias }), ...kind.domain };
}
