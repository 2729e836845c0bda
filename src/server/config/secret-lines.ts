/** Recognizes the lines of a configuration that hold a password, its hash, or a token. */
import { lineWords } from './config-lines.js';
import { isSensitive } from './directives/index.js';

const PASSWORD_RULE = /^[<>#!]./s;
const SENTINEL_PASSWORD = /^(?:auth|sentinel)-pass$/i;

/** The new name of a renamed command counts too, because it serves as a password. */
export function holdsSecret(line: string): boolean {
  const [first = '', ...args] = lineWords(line) ?? [];
  const name = first.toLowerCase();
  if (name === 'user') return args.slice(1).some((rule) => PASSWORD_RULE.test(rule));
  if (name === 'sentinel') return SENTINEL_PASSWORD.test(args[0] ?? '');
  return (
    (isSensitive(name) || name.endsWith('-pass') || name === 'rename-command') && !!args.at(-1)
  );
}
