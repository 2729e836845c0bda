/** The interactive client: prompt, history, completion, and hints after the cursor. */
import { readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import { CommandError } from '../../server/network/link.js';
import { complete, helpText, hint } from './command-help.js';
import type { Dialect } from './dialect.js';

const HISTORY_LINES = 1000;
/** Lines that may contain a password are not written to the history file. */
const SECRET = /^\W*(auth|hello|migrate|acl\W+setuser|config\W+set|sentinel\W+(set|config))\b/i;
const CLEAR_RIGHT = '\x1b[K';

export async function converse(dialect: Dialect): Promise<void> {
  const { session } = dialect;
  const { env, stdin: input, stdout: output } = process;
  const file = env['RESPD_HISTFILE'] ?? join(homedir(), '.respd_history');
  const history = readHistory(file);
  const editor = createInterface({
    input,
    output,
    completer: complete,
    history,
    historySize: HISTORY_LINES,
  });
  let isBusy = false;
  let isClosed = false;
  const prompt = () => {
    isBusy = false;
    editor.setPrompt(session.prompt);
    if (!isClosed) editor.prompt(true);
  };
  editor.on('history', (lines) => writeHistory(file, lines));
  editor.on('close', () => {
    isClosed = true;
  });
  editor.on('SIGINT', () => {
    if (isBusy) session.close();
    else if (editor.line === '') editor.close();
    else for (const name of ['e', 'u']) editor.write(null, { ctrl: true, name });
  });
  if (editor.terminal && env['TERM'] !== 'dumb') showHints(editor);
  prompt();
  for await (const line of editor) {
    isBusy = true;
    const [first, ...rest] = line.trim().toLowerCase().split(/\s+/);
    if (first === 'quit' || first === 'exit') break;
    try {
      if (first === 'help') output.write(`${helpText(rest)}\n`);
      else await dialect.runLine(Buffer.from(line));
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      output.write(`${dialect.failureText(error)}\n`);
    }
    prompt();
  }
  if (isClosed) output.write('\n');
  editor.close();
}

/** A hint is erased before readline handles a key, and drawn again afterwards. */
function showHints(editor: Interface): void {
  const { stdin, stdout } = process;
  const isAtEnd = () => editor.cursor === editor.line.length;
  stdin.prependListener('keypress', () => isAtEnd() && stdout.write(CLEAR_RIGHT));
  stdin.on('keypress', () => {
    const columnsLeft = Math.max(0, stdout.columns - editor.getCursorPos().cols - 1);
    const text = `${editor.line.endsWith(' ') ? '' : ' '}${hint(editor.line)}`.slice(
      0,
      columnsLeft,
    );
    if (isAtEnd() && text.trim() !== '') stdout.write(`\x1b[2m${text}\x1b[0m\x1b[${text.length}D`);
  });
}

/** The newest first. */
function readHistory(file: string): string[] {
  try {
    return readFileSync(file, 'utf8').split(/\r?\n/).filter(Boolean).reverse();
  } catch {
    return [];
  }
}

function writeHistory(file: string, lines: readonly string[]): void {
  const kept = lines.filter((line) => !SECRET.test(line)).reverse();
  try {
    writeFileSync(file, `${kept.join('\n')}\n`, { mode: 0o600 });
  } catch {
    // Without a writable home, as in many containers, the history is kept only in memory.
  }
}
