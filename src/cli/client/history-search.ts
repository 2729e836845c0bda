/**
 * Incremental history search. Ctrl-R starts it and finds an older match, and Ctrl-S a newer one.
 * Ctrl-G or Ctrl-C restores the line. Any other control key takes the match, and then acts as usual.
 */
import type { Interface, Key } from 'node:readline';

export function replaceLine(editor: Interface, line: string): void {
  for (const name of ['e', 'u']) editor.write(null, { ctrl: true, name });
  editor.write(line);
}

export class HistorySearch {
  /** The editor's state before the search; undefined outside one. */
  private saved: { prompt: string; line: string } | undefined = undefined;
  private query = '';
  private position = 0;

  /** @param history the newest first */
  constructor(
    private readonly editor: Interface,
    private history: readonly string[],
  ) {
    editor.on('history', (lines) => {
      this.history = lines;
    });
  }

  /** @returns whether the search has consumed the key */
  handle(text: string | undefined, key: Key): boolean {
    const { editor, saved } = this;
    const control = key.ctrl ? key.name : undefined;
    if (saved === undefined) {
      if (control !== 'r') return false;
      this.saved = { prompt: editor.getPrompt(), line: editor.line };
      this.find('', 0);
    } else if (control === 'r') this.find(this.query, this.position + 1);
    else if (control === 's') this.find(this.query, this.position - 1);
    else if (key.name === 'backspace') this.find(this.query.replace(/.$/u, ''), 0);
    else if (text !== undefined && text >= ' ') this.find(this.query + text, 0);
    else {
      const cancels = control === 'g' || control === 'c';
      this.saved = undefined;
      editor.setPrompt(saved.prompt);
      replaceLine(editor, cancels ? saved.line : editor.line);
      return cancels || key.name === 'tab';
    }
    return true;
  }

  private find(query: string, position: number): void {
    const matches = [...new Set(this.history)].filter((line) => query && line.includes(query));
    this.query = query;
    this.position = Math.max(0, Math.min(position, matches.length - 1));
    this.editor.setPrompt(`(reverse-i-search)'${query}': `);
    replaceLine(this.editor, matches[this.position] ?? '');
  }
}
