/** A paged region that can reload the page that it shows, as is needed after an edit. */
import { pagedRegion } from '../parts.js';

/**
 * @param {(error: unknown) => void} failed
 * @param {string} label names the region for screen readers
 * @param {Parameters<ReturnType<typeof pagedRegion>['show']>[0]} load
 */
export function pages(failed, label, load) {
  const { element, show } = pagedRegion(failed, label);
  let visited = [''];
  /** @type {typeof load} */
  const track = (cursor) => {
    const at = visited.indexOf(cursor);
    visited = [...(at < 0 ? visited : visited.slice(0, at)), cursor];
    return load(cursor);
  };
  return { element, showFirst: () => show(track), reload: () => show(track, visited) };
}
