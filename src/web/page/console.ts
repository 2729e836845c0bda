/** The console view: a command line with history and hints, and the replies, newest first. */
import { consoleHints } from './console-hints.js';
import { act, bar, databaseField, el, input, type Viewer } from './dom.js';

const KEPT_REPLIES = 100;
const STEPS: Record<string, number> = { ArrowUp: -1, ArrowDown: 1 };
/** The command history. */
const typed: string[] = [];

/** The history may hold passwords, so the next user must not get it. */
export function clearHistory() {
  typed.length = 0;
}

export function showConsole(main: HTMLElement, { failed, mayWrite, signal }: Viewer) {
  if (!mayWrite) {
    main.append(
      el(
        'p',
        { class: 'empty' },
        'The web UI is read-only. Set ',
        el('code', {}, 'http-write yes'),
        ' to run commands.',
      ),
    );
    return;
  }
  const database = databaseField();
  const field = input({ placeholder: 'SET greeting hello', required: true, autocapitalize: 'off' });
  const replies = el('section', { class: 'panel replies', role: 'log', hidden: true });
  const hints = consoleHints(field);
  let at = typed.length;
  field.addEventListener('keydown', (event) => {
    const step = STEPS[event.key];
    if (step === undefined) return;
    event.preventDefault();
    at = Math.max(0, Math.min(typed.length, at + step));
    field.value = typed[at] ?? '';
    hints.update();
  });
  const submit = async () => {
    const line = field.value;
    const reply = el('pre', {}, '…');
    at = typed.push(line);
    field.value = '';
    hints.update();
    replies.hidden = false;
    replies.prepend(el('div', {}, el('code', { class: 'note' }, `> ${line}`), reply));
    replies.children[KEPT_REPLIES]?.remove();
    const request = { db: database.value, line };
    const { isError, text } = await act('command', request, signal).catch((error) => {
      if (error.status === 401) failed(error);
      return { isError: true, text: error.message };
    });
    Object.assign(reply, { textContent: text, className: isError ? 'error' : '' });
  };
  main.append(
    bar(
      submit,
      el('label', {}, 'Database', database),
      el('label', { class: 'wide' }, 'Command', field),
      // If Tab led here, the next space would run a half-typed command. Enter runs a command.
      el('button', { tabIndex: -1 }, 'Run'),
    ),
    hints.element,
    replies,
  );
  requestAnimationFrame(() => field.focus());
}
