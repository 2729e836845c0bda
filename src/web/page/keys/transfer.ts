/** The dialogs for exporting the matching keys to a file, and for importing such a file. */
import type { ExportEvent, ImportResult } from '../../contract/keys.js';
import { ask, el, input, saveFile, upload } from '../dom.js';
import * as format from '../format.js';
import { LOST, readEvents } from '../live/stream.js';
import { facts, integer, keyCount, note } from '../parts.js';
import { button, checkbox, errorLine, labelled } from '../values/forms.js';
import { conditions } from './delete-keys.js';
import type { Filter } from './key-tree.js';
import { Latest, type Owner } from './scan.js';

const FILE_NAME = 'respd-export.redis';
/** The text is moved into blobs of this size, which a browser may keep on disk. */
const BLOB_CHARACTERS = 4 * 1024 * 1024;

export function showExport(main: HTMLElement, filter: Filter, viewer: Owner) {
  const work = new Latest(viewer);
  const about = note('The file has the values and TTLs. Load it with Import or --data-file.');
  const dialog = showDialog(main, viewer, 'Export', [conditions(filter), about], async (status) => {
    try {
      await exportFile(filter, status, work.next().signal);
    } catch (error) {
      status.replaceChildren(note('The export failed. No file was saved.'));
      throw error;
    }
  });
  dialog.addEventListener('close', () => work.end());
}

/** The file is saved only once it is complete. */
async function exportFile(filter: Filter, status: HTMLElement, signal: AbortSignal) {
  const parts: Blob[] = [];
  let text = '';
  status.replaceChildren(note('Exporting…'));
  await ask('session');
  for await (const event of readEvents<ExportEvent>('export', filter, signal)) {
    if (event.error !== undefined) throw new Error(event.error);
    if (event.isComplete) {
      const file = new Blob([...parts, text]);
      // This fails if the browser had no room for a part.
      await file.slice(-1).text();
      saveFile(file, FILE_NAME);
      return status.replaceChildren(
        el('p', {}, `Exported ${keyCount(event.exported)} (${format.bytes(file.size)}).`),
        el('p', { class: 'error outcome' }, event.warning),
      );
    }
    status.replaceChildren(note(`Exporting: ${keyCount(event.exported)} so far.`));
    text += event.text;
    if (text.length < BLOB_CHARACTERS) continue;
    parts.push(new Blob([text]));
    text = '';
  }
  throw new Error(LOST);
}

export function showImport(main: HTMLElement, db: string, viewer: Owner, onImported: () => void) {
  const chooser = input({ type: 'file' });
  let replaces = false;
  const fields = [
    facts(['Database', db]),
    labelled('Exported file', chooser),
    checkbox('Replace existing keys', replaces, (checked) => {
      replaces = checked;
    }),
  ];
  const dialog = showDialog(main, viewer, 'Import', fields, async (status) => {
    const file = chooser.files?.[0];
    if (file === undefined) throw new Error('Choose a file.');
    const existing = replaces ? 'replace' : 'skip';
    let outcome = [note('Nothing was imported.')];
    try {
      status.replaceChildren(note('Checking the file…'));
      const { keys } = await upload('check-import', {}, file);
      if (!dialog.open || viewer.signal.aborted) return;
      // The dialog stays open, so that the result is seen.
      dialog.oncancel = () => false;
      status.replaceChildren(note(`Importing ${keyCount(keys)}… `, el('progress')));
      outcome = [note('Some keys may have been imported.')];
      outcome = report(await upload('import', { db, existing }, file).finally(onImported), keys);
    } finally {
      dialog.oncancel = null;
      status.replaceChildren(...outcome);
    }
  });
}

function report(
  { error, evicted, failed, failures, imported, skipped, skippedKeys }: ImportResult,
  total: number,
) {
  const list = (title: string, count: number, lines: string[]) =>
    count > 0 &&
    el(
      'div',
      {},
      el('h3', {}, count > lines.length ? `${title} (the first ${lines.length})` : title),
      el('pre', {}, lines.join('\n')),
    );
  const others = `Skipped: ${integer(skipped)}. Failed: ${integer(failed)}.`;
  return [
    el('p', {}, `Imported ${integer(imported)} of ${keyCount(total)}. ${others}`),
    error !== undefined && el('p', { class: 'error outcome' }, `The import ended early. ${error}`),
    evicted !== undefined &&
      el(
        'p',
        { class: 'error outcome' },
        `The server is full, and has evicted ${keyCount(evicted)} meanwhile. Imported keys may be among them.`,
      ),
    list('Failed', failed, failures),
    list('Skipped because they exist', skipped, skippedKeys),
  ].filter((part) => part !== false);
}

/** Like Escape, its Close button is subject to `oncancel`. */
function showDialog(
  main: HTMLElement,
  { failed }: Owner,
  verb: string,
  fields: Node[],
  run: (status: HTMLElement) => Promise<void>,
): HTMLDialogElement {
  const { attempt, element: error } = errorLine(failed);
  const status = el('div', { role: 'status' });
  const close = () =>
    dialog.dispatchEvent(new Event('cancel', { cancelable: true })) && dialog.close();
  const start = () => attempt(() => run(status));
  const dialog = el(
    'dialog',
    { class: 'bulk', 'aria-label': `${verb} keys`, onclose: () => dialog.remove() },
    el('h2', {}, `${verb} keys`),
    ...fields,
    status,
    error,
    el('div', { class: 'bar' }, button('Close', close), button(verb, start)),
  ) as HTMLDialogElement;
  main.append(dialog);
  dialog.showModal();
  return dialog;
}
