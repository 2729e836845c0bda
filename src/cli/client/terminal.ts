/** The interactive client: prompt, history, completion, and hints after the cursor. */

import { readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface, type Interface, type Key } from 'node:readline';
import { complete, hint } from '../../app/command-help.js';
import { trySystem } from '../../platform/try-system.js';
import { CommandError } from '../../server/network/link.js';
import type { Dialect } from './dialect.js';
import { HistorySearch, replaceLine } from './history-search.js';
import { NotSelectedError } from './session.js';
import type { Stdio } from './stdio.js';

const HISTORY_LINES = 1000;
/** Lines that may contain a password or a user name are not written to the history file. */
const SECRET =
  /^[\W\d]*(auth|hello|migrate|acl\W+(set|get|del)user|config\W+set|sentinel\W+(set|config))\b/i;
const CLEAR_RIGHT = '\x1b[K';

export async function converse(dialect: Dialect, stdio: Stdio): Promise<void> {
  const { env, stdin: input, stdout: output } = stdio;
  const file = env['RESPD_HISTFILE'] ?? join(homedir(), '.respd_history');
  const history = readHistory(file);
  const editor = createInterface({
    input,
    output,
    completer: complete,
    history,
    historySize: HISTORY_LINES,
  });
  editor.on('history', (lines) => writeHistory(file, lines));
  if (editor.terminal && env['TERM'] !== 'dumb') {
    // The search sees each key before readline does.
    const search = new HistorySearch(editor, history);
    const edit = input.listeners('keypress').at(-1) as (text: string, key: Key) => void;
    input.on('keypress', (text, key) => search.handle(text, key) || edit(text, key));
    input.off('keypress', edit);
    showHints(editor, stdio);
  }
  await runLines(editor, dialect, stdio);
  editor.close();
}

async function runLines(editor: Interface, dialect: Dialect, { stdout }: Stdio): Promise<void> {
  const { session } = dialect;
  let [isBusy, isClosed] = [false, false];
  // Lines that are typed while a command runs wait for it, and are discarded if it is cut short.
  let [typed, taken, discardedUpTo] = [0, 0, 0];
  const prompt = () => {
    isBusy = false;
    editor.setPrompt(session.prompt);
    if (!isClosed) editor.prompt(true);
  };
  const discardInput = () => {
    if (typed > Math.max(taken, discardedUpTo))
      stdout.write('The lines typed ahead were not sent.\n');
    discardedUpTo = typed;
    if (!isClosed && editor.line !== '') replaceLine(editor, '');
  };
  const fail = (error: unknown) => {
    if (error instanceof NotSelectedError) stdout.write(`${error.message}\n`);
    else if (error instanceof CommandError) stdout.write(`${dialect.failureText(error)}\n`);
    else throw error;
    discardInput();
  };
  session.aroundMessage = (show) => {
    if (isBusy || isClosed || !editor.terminal) return show();
    // readline redraws from as many rows up as the input has wrapped.
    const { rows } = editor.getCursorPos();
    stdout.write(`${'\x1b[A'.repeat(rows)}\r\x1b[J`);
    show();
    stdout.write('\n'.repeat(rows));
    editor.prompt(true);
  };
  session.onSubscriptionsLost = (error) => {
    stdout.write('\n');
    fail(error);
    prompt();
  };
  editor.on('line', () => typed++);
  editor.on('close', () => {
    isClosed = true;
  });
  editor.on('SIGINT', () => {
    if (isBusy || session.isSubscribed) session.interrupt();
    else if (editor.line === '') editor.close();
    discardInput();
    if (!isBusy) prompt();
  });
  prompt();
  for await (const line of editor) {
    if (++taken <= discardedUpTo) continue;
    isBusy = true;
    if (/^\s*(quit|exit)(\s|$)/i.test(line)) break;
    await dialect.runLine(Buffer.from(line)).catch(fail);
    prompt();
  }
  if (isClosed) stdout.write('\n');
}

/** A hint is erased before readline handles a key, and drawn again afterwards. */
function showHints(editor: Interface, { stdin, stdout }: Stdio): void {
  const isAtEnd = () => editor.cursor === editor.line.length;
  stdin.prependListener('keypress', () => isAtEnd() && stdout.write(CLEAR_RIGHT));
  stdin.on('keypress', () => {
    const columnsLeft = Math.max(0, (stdout.columns ?? 0) - editor.getCursorPos().cols - 1);
    const text = `${editor.line.endsWith(' ') ? '' : ' '}${hint(editor.line)}`.slice(
      0,
      columnsLeft,
    );
    if (isAtEnd() && text.trim() !== '') stdout.write(`\x1b[2m${text}\x1b[0m\x1b[${text.length}D`);
  });
}

/** The newest first. */
function readHistory(file: string): string[] {
  const text = trySystem(() => readFileSync(file, 'utf8')) ?? '';
  return text.split(/\r?\n/).filter(Boolean).reverse();
}

function writeHistory(file: string, lines: readonly string[]): void {
  const kept = lines.filter((line) => !SECRET.test(line)).reverse();
  // Without a writable home, as in many containers, the history is kept only in memory.
  trySystem(() => writeFileSync(file, `${kept.join('\n')}\n`, { mode: 0o600 }));
}
