/** Builds the command to send from the client's arguments, standard input (-x, -X) and --eval. */
import { readFileSync } from 'node:fs';
import { splitArgs } from '../../text/quote.js';
import { systemErrorText } from '../../text/system-error.js';
import { UsageError } from '../usage-error.js';
import type { ClientOptions } from './client-options.js';
import type { Stdio } from './stdio.js';

/** @throws UsageError */
export async function commandWords(options: ClientOptions, stdio: Stdio): Promise<Buffer[]> {
  const { command, hasQuotedInput, scriptFile, stdinTag } = options;
  const given = [...options.commandBytes];
  if (scriptFile !== undefined) return evalWords(scriptFile, given);
  const words = hasQuotedInput ? given.map(unquoted) : given;
  if (!options.appendsStdin && stdinTag === undefined) return words;
  const at = stdinTag === undefined ? words.length : command.indexOf(stdinTag);
  if (at < 0) throw new UsageError('Using -X option but stdin tag not match.');
  words[at] = Buffer.concat(await stdio.stdin.toArray());
  return words;
}

/** Resolves the quotes and escapes of one argument. @throws UsageError */
export function unquoted(word: Buffer): Buffer {
  const parts = splitArgs(word);
  if (parts?.length !== 1) throw new UsageError('Invalid quoted string');
  return Buffer.from(parts[0]!);
}

/** A lone comma separates the keys from the other arguments. */
function evalWords(file: string, args: readonly Buffer[]): Buffer[] {
  let script: Buffer;
  try {
    script = readFileSync(file);
  } catch (error) {
    throw new UsageError(`Can't open file '${file}': ${systemErrorText(error)}`);
  }
  const comma = args.findIndex((arg) => String(arg) === ',');
  const keyCount = Buffer.from(String(comma < 0 ? args.length : comma));
  return [Buffer.from('EVAL'), script, keyCount, ...args.filter((_, i) => i !== comma)];
}
