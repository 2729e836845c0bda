/** The Auto-refresh checkbox of the value panel. Its state carries over to the next key. */
import type { KeyFacts } from '../../contract/values.js';
import { ApiError, ask, el } from '../dom.js';
import { refreshRegions } from '../refresh.js';
import { type Chosen, checkbox } from './forms.js';

const INTERVAL_MS = 1000;
/** After a slow refresh, such as a long search, the pause is this many times as long as it took. */
const PAUSE_FACTOR = 4;

let isOn = false;

/** @param type the type for which the panel was built */
export function autoRefresh(
  { db, failed, key }: Chosen,
  panel: Element,
  type: string,
  show: (facts: KeyFacts) => void,
): HTMLElement[] {
  const status = el('span', { class: 'refresh-status', 'aria-live': 'polite' });
  let timer: number | undefined;
  /** @returns why the value is not current, or '' */
  const refresh = async (): Promise<string> => {
    const facts = await ask('key-facts', { db, key, noTouch: 1 });
    if (facts.type !== type) return 'The type has changed. Press Refresh.';
    show(facts);
    return (await refreshRegions(panel)) ? '' : 'Paused while in use';
  };
  const explain = (error: Error): string => {
    const code = error instanceof ApiError ? error.status : 0;
    if (code === 401) failed(error);
    // Each further attempt would add to the ACL log.
    if (code === 403) box.querySelector<HTMLElement>(':checked')?.click();
    return `Not refreshed: ${error.message}`;
  };
  const schedule = (delayMs: number): void => {
    clearTimeout(timer);
    if (isOn) timer = setTimeout(tick, delayMs);
  };
  const tick = async (): Promise<void> => {
    if (!status.isConnected) return;
    const startMs = performance.now();
    const text = document.hidden ? '' : await refresh().catch(explain);
    if (status.textContent !== text) status.textContent = text;
    schedule(Math.max(INTERVAL_MS, PAUSE_FACTOR * (performance.now() - startMs)));
  };
  const box = checkbox('Auto-refresh', isOn, (checked) => {
    isOn = checked;
    status.textContent = '';
    schedule(0);
  });
  schedule(INTERVAL_MS);
  return [box, status];
}
