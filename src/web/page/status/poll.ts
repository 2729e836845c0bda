/** Keeps a view up to date: loads its data periodically until the view is left. */
import { ApiError, el, type Viewer } from '../dom.js';
import { keepScroll } from '../refresh.js';

/**
 * An error is shown in the view, above the last data. A forbidden command replaces the data and ends
 * the polling, because each attempt would add to the ACL log.
 * @param source `what` names it in errors
 */
export async function poll<T>(
  main: HTMLElement,
  { failed, signal }: Viewer,
  { what, everyMs, load }: { what: string; everyMs: number; load(): Promise<T> },
  show: (data: T) => void,
) {
  const alert = el('p', { class: 'panel error problem', role: 'alert' });
  const loading = el('p', { class: 'empty' }, 'Loading…');
  main.append(loading);
  while (!signal.aborted) {
    try {
      const data = await load();
      if (signal.aborted) return;
      alert.remove();
      keepScroll(main, () => show(data));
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
