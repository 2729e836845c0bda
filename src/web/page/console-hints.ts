/** The console's argument hints and completions, which the server derives as for `respd cli`. */
import type { CommandHint } from '../contract/status.js';
import { act, el } from './dom.js';

/** The pause in typing after which a hint is requested. */
const DELAY_MS = 100;
const SHOWN_COMPLETIONS = 30;
const NO_HINT: CommandHint = { hint: '', begun: '', completions: [] };

/** @returns the element to show below `field`, and what to call after setting the field's value */
export function consoleHints(field: HTMLInputElement) {
  const element = el('div', { class: 'hints note', id: 'hints', tabIndex: -1 });
  let timer: number | undefined;
  let shownLine = '';
  const withHint = async (use: (reply: CommandHint) => void) => {
    const line = field.value;
    // Running the line reports whatever makes this fail.
    const reply = await act('command-hint', { line }).catch(() => NO_HINT);
    if (field.value === line) use(reply);
  };
  const update = () => {
    clearTimeout(timer);
    if (field.value.trim() === '') show(NO_HINT);
    else timer = setTimeout(() => withHint(show), DELAY_MS);
  };
  const complete = (line: string, begun: string, word: string) => {
    field.value = line + word.slice(begun.length);
    field.focus();
    update();
  };
  const show = ({ begun, completions, hint }: CommandHint) => {
    const line = field.value;
    // Replacing the buttons would take the focus from one of them.
    if (line === shownLine) return;
    shownLine = line;
    // After a space, the hint already names the options.
    const offered = begun === '' && hint !== '' ? [] : completions;
    const buttons = offered.slice(0, SHOWN_COMPLETIONS).map((word) => {
      const onclick = () => complete(line, begun, word);
      return el('button', { type: 'button', class: 'key', onclick }, word.trim());
    });
    const more = offered.length - buttons.length;
    element.replaceChildren(el('code', {}, hint), ...buttons, more > 0 ? `and ${more} more` : '');
  };
  field.setAttribute('aria-describedby', element.id);
  field.addEventListener('input', update);
  field.addEventListener('keydown', (event) => {
    // Anywhere but at the end of the last word, Tab moves the focus as usual.
    const isAtWord = field.selectionStart === field.value.length && /\S$/.test(field.value);
    if (event.key !== 'Tab' || event.shiftKey || !isAtWord) return;
    event.preventDefault();
    withHint((reply) => {
      const word = commonStart(reply.completions);
      if (word.length > reply.begun.length) return complete(field.value, reply.begun, word);
      show(reply);
      element.focus();
    });
  });
  return { element, update };
}

function commonStart(words: string[]) {
  let start = words[0] ?? '';
  while (!words.every((word) => word.startsWith(start))) start = start.slice(0, -1);
  return start;
}
