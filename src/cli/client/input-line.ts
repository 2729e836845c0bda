/** Runs a line of input in either dialect, with `help`, `clear`, `connect` and a repeat count. */
import type { Dialect } from './dialect.js';
import type { Stdio } from './stdio.js';

/** @returns whether the line succeeded @throws CommandError if there is no connection */
export async function runInputLine(
  dialect: Dialect,
  words: readonly Buffer[],
  stdio: Stdio,
): Promise<boolean> {
  if (words.length === 0) return true;
  const first = String(words[0]).toLowerCase();
  if (first === 'clear' && words.length === 1) {
    stdio.stdout.write('\x1b[H\x1b[2J');
    return true;
  }
  if (first === 'connect' && words.length === 3) {
    dialect.session.switchServer(String(words[1]), Number(String(words[2])));
    await dialect.session.connected();
    return true;
  }
  if (words.length === 1 || !/^[-+]?\d+$/.test(first))
    return (await dialect.runCommand(words, 1)) === 0;
  if (Number(first) > 0) return (await dialect.runCommand(words.slice(1), Number(first))) === 0;
  dialect.refuseRepeatCount();
  return false;
}

/** @returns whether the words ask for help */
export async function answerHelp(words: readonly Buffer[], { stdout }: Stdio): Promise<boolean> {
  if (!/^(help|\?)$/i.test(String(words[0]))) return false;
  const { helpText } = await import('../../app/command-help.js');
  stdout.write(`${helpText(words.slice(1).map(String))}\n`);
  return true;
}
