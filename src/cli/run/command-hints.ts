/**
 * Explains why the command of `respd run` did not start, and what to write instead. It is consulted only
 * after the failure, because a program's name may contain spaces or `=`, or be that of a local file.
 */
import { readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { trySystem } from '../../platform/try-system.js';
import { fileText, isBlankOrComment, linesOf } from '../../server/config/config-lines.js';
import { findDirective } from '../../server/config/directives/index.js';
import { FILE_ONLY } from '../../server/config/hints.js';
import { shellText } from '../../text/shell-text.js';
import { verbHint } from '../mistakes.js';

const ASSIGNMENT = /^[A-Za-z_]\w*=/;
const SHELL_SYNTAX = /[\s&|;<>()$`*?]|^~/;
const BUILTIN = /^(cd|export|source|\.|set|unset|exec|eval|exit|ulimit|umask|!)$/;
const OPERATOR = /^(&&?|\|\|?|;|<|\d?>>?|2>&1)$/;
const CONFIG_MAX_BYTES = 1024 * 1024;
const EXECUTE_BITS = 0o111;

/** @param before the arguments before the command, with `--`. They are not repeated, because they may hold a password. */
export function commandHint(
  command: readonly string[],
  before: readonly string[],
): string | undefined {
  const [program = ''] = command;
  const write = `Write: respd run${before.length > 1 ? ' ...' : ''}`;
  const stats = trySystem(() => statSync(program));
  if (stats?.isFile()) {
    const file = shellText([program]);
    if (stats.size <= CONFIG_MAX_BYTES && isConfiguration(program))
      return `A configuration file needs --include, unless it comes first and is named *.conf. Write: respd run --include ${file} [OPTION ...] -- COMMAND`;
    if ((stats.mode & EXECUTE_BITS) === 0)
      return `The file is not executable. Put its interpreter before it, or run: chmod +x ${file}`;
    if (basename(program) !== program) return 'Check the interpreter in its first line.';
    return `A program in this directory needs a path. ${write} -- ./${shellText(command)}`;
  }
  if (program.startsWith('-')) return 'The options of respd run belong before --.';
  const start = command.findIndex((word) => !ASSIGNMENT.test(word));
  const variables = command.slice(0, Math.max(start, 0));
  const rest = command.slice(variables.length);
  const script = scriptOf(rest);
  if (start < 0 && script === undefined)
    return `That is a variable, not a command. ${write} --env ${shellText(command)} -- COMMAND`;
  if (variables.length === 0 && script === undefined)
    return before.length === 0 ? verbHint(program) : undefined;
  const meant = [
    ...variables.flatMap((variable) => ['--env', variable]),
    '--',
    ...(script === undefined ? rest : ['sh', '-c', script]),
  ];
  return `The command runs without a shell. ${write} ${shellText(meant)}`;
}

/** @returns the command as a script for `sh -c`, if it needs a shell */
function scriptOf([program = '', ...args]: readonly string[]): string | undefined {
  if (!SHELL_SYNTAX.test(program) && !BUILTIN.test(program)) return undefined;
  return [program, ...args.map((arg) => (OPERATOR.test(arg) ? arg : shellText([arg])))].join(' ');
}

/** Whether the file starts with a directive. */
function isConfiguration(path: string): boolean {
  const lines = trySystem(() => linesOf(fileText(readFileSync(path)))) ?? [];
  const [name = ''] =
    lines
      .find((line) => !isBlankOrComment(line))
      ?.toLowerCase()
      .match(/\S+/) ?? [];
  return (
    !lines[0]?.startsWith('#!') && (findDirective(name) !== undefined || FILE_ONLY.includes(name))
  );
}
