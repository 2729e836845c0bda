/** A paged region that can reload the page that it shows, as is needed after an edit. */
import { pagedRegion } from '../parts.js';

/** @param label names the region for screen readers */
export function pages(
  failed: (error: unknown) => void,
  label: string,
  load: Parameters<ReturnType<typeof pagedRegion>['show']>[0],
) {
  const { element, show } = pagedRegion(failed, label);
  let visited = [''];
  const track: typeof load = (cursor) => {
    const at = visited.indexOf(cursor);
    visited = [...(at < 0 ? visited : visited.slice(0, at)), cursor];
    return load(cursor);
  };
  return { element, showFirst: () => show(track), reload: () => show(track, visited) };
}
