/** Keeps a view up to date: loads its data periodically until the view is left. */
import { ApiError, el } from '../dom.js';

/**
 * An error is shown in the view, above the last data. A forbidden command replaces the data and ends
 * the polling, because each attempt would add to the ACL log.
 * @template T
 * @param {HTMLElement} main
 * @param {import('../dom.js').Viewer} viewer
 * @param {{ what: string, everyMs: number, load(): Promise<T> }} source `what` names it in errors
 * @param {(data: T) => void} show
 */
export async function poll(main, { failed, signal }, { what, everyMs, load }, show) {
  const alert = el('p', { class: 'panel error problem', role: 'alert' });
  const loading = el('p', { class: 'empty' }, 'Loading…');
  main.append(loading);
  while (!signal.aborted) {
    try {
      const data = await load();
      if (signal.aborted) return;
      alert.remove();
      show(data);
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof ApiError) || error.status === 401) return failed(error);
      if (error.status === 403) {
        alert.textContent = `Your user may not see ${what}. Other tabs may still work. ${error.message}`;
        return main.replaceChildren(alert);
      }
      alert.textContent = `Cannot update ${what}. ${error.message}`;
      main.prepend(alert);
    }
    loading.remove();
    await new Promise((resolve) => setTimeout(resolve, everyMs));
  }
}
