/**
 * Resolves duplicates among the lines that may declare a name only once: `user`, `role`,
 * `sentinel monitor` and `sentinel rename-command`.
 *
 * CONFIG REWRITE saves the running state in the main file, so a declaration from an include or a command-line
 * option may be repeated there. In a rewritten file that is not an error, and one of the two lines wins:
 *
 *     user, role  an option overrides the main file, which overrides an include, as for directives
 *     sentinel    the main file wins, because it has the master's address after a failover
 */
import { lowerAscii } from '../../text/ascii-case.js';

/** The source of a line. Standard input counts as 'options'. */
export type Origin = 'main' | 'include' | 'options';

export type AclKeyword = 'user' | 'role';

export interface Declaration {
  /** The line's arguments, without the directive name. */
  readonly words: readonly string[];
  readonly origin: Origin;
  /** Undefined for the command line. */
  readonly file?: string;
}

type Warn = (text: string) => void;

/**
 * Whether `line` may redeclare the name in the `earlier` lines. Exactly one of each pair must be in the main
 * file.
 */
export function mayRepeat(line: Declaration, earlier: readonly Declaration[]): boolean {
  return earlier.every(({ origin }) => (origin === 'main') !== (line.origin === 'main'));
}

/**
 * Picks one declaration for each user or role.
 * @param rulesOf returns a line's rules in ACL LIST format
 */
export function chooseAclLines(
  keyword: AclKeyword,
  lines: readonly Declaration[],
  rulesOf: (line: Declaration) => string,
  warn: Warn,
): Declaration[] {
  const noun = keyword === 'user' ? 'User' : 'Role';
  const chosen = new Map<string, Declaration>();
  for (const line of lines) {
    const name = line.words[0]!;
    const earlier = chosen.get(name);
    if (earlier === undefined) {
      chosen.set(name, line);
      continue;
    }
    const [main, other] = line.origin === 'main' ? [line, earlier] : [earlier, line];
    // Every rewrite saves the default user. That must not override a password that an include sets later.
    const opensServer = name === 'default' && isOpen(main) && !isOpen(other);
    const [kept, dropped] =
      other.origin === 'options' || opensServer ? [other, main] : [main, other];
    chosen.set(name, kept);
    if (rulesOf(kept) !== rulesOf(dropped)) warn(overrideText(`${noun} '${name}'`, kept, dropped));
  }
  return [...chosen.values()];
}

function isOpen({ words }: Declaration): boolean {
  const rules = words.slice(1).map(lowerAscii);
  return rules.includes('on') && rules.includes('nopass');
}

/** The `sentinel` lines of a rewritten configuration, without those that the main file supersedes. */
export function chooseSentinelLines<Line extends Declaration>(
  lines: readonly Line[],
  warn: Warn,
): Line[] {
  const saved = new Map(
    lines.filter(({ origin }) => origin === 'main').map((line) => [subjectOf(line), line]),
  );
  const subjects = new Set(lines.map(subjectOf));
  return lines.filter((line) => {
    if (line.origin === 'main') return true;
    const [directive, master, ...values] = line.words;
    // SENTINEL REMOVE cannot delete a master's settings from an included file.
    if (values.length > 0 && !subjects.has(`sentinel monitor ${master}`)) {
      warn(
        `WARNING: 'sentinel ${directive} ${master}' in ${sourceOf(line)} is ignored: no such master is monitored.`,
      );
      return false;
    }
    const subject = subjectOf(line);
    const kept = subject === undefined ? undefined : saved.get(subject);
    if (kept === undefined) return true;
    if (kept.words.slice(2).join(' ') !== values.join(' '))
      warn(overrideText(`'${subject}'`, kept, line));
    return false;
  });
}

/**
 * Identifies what a `sentinel` line declares. Returns undefined for a setting, which a later line simply
 * overrides.
 */
function subjectOf({
  words: [directive = '', master, command = ''],
}: Declaration): string | undefined {
  const name = lowerAscii(directive);
  if (name === 'monitor') return `sentinel monitor ${master}`;
  if (name === 'rename-command') return `sentinel rename-command ${master} ${lowerAscii(command)}`;
  return undefined;
}

function overrideText(subject: string, kept: Declaration, dropped: Declaration): string {
  return `WARNING: ${subject} differs between ${sourceOf(kept)} and ${sourceOf(dropped)}. The first of these applies.`;
}

function sourceOf({ file }: Declaration): string {
  if (file === undefined) return 'the command line';
  return file === '-' ? 'standard input' : file;
}
