/** The bounded list of a live view's events, newest first. It keeps collecting while it is paused. */
import { el } from '../dom.js';

export const KEPT_EVENTS = 1000;

interface Entry {
  render: () => HTMLElement;
  /** The filter that the server applied; a note has none and is always shown. */
  filter?: string;
  /** Set once it is rendered. */
  row?: HTMLElement;
}

export class EventList {
  /** Oldest first. */
  entries: Entry[] = [];
  /** The entries that arrived during the pause; undefined if not paused. */
  held: Entry[] | undefined = undefined;
  /** The number of entries that made way for newer ones before they were shown. */
  dropped = 0;
  filter = '';
  rows = el('div', { role: 'rowgroup' });

  add(entries: Entry[]) {
    const list = this.held ?? this.entries;
    list.push(...entries);
    const old = list.splice(0, list.length - KEPT_EVENTS);
    if (this.held !== undefined) {
      this.dropped += old.length;
      return;
    }
    for (const { row } of old) row?.remove();
    this.rows.prepend(...this.matching(entries));
  }

  pause(isPaused: boolean) {
    const held: Entry[] = this.held ?? [];
    this.held = isPaused ? held : undefined;
    if (!isPaused) this.add(held);
  }

  clear() {
    this.entries = [];
    this.held &&= [];
    this.dropped = 0;
    this.rows.replaceChildren();
  }

  setFilter(filter: string) {
    this.filter = filter;
    this.rows.replaceChildren(...this.matching(this.entries));
  }

  /** The rows that match the filter, newest first. */
  matching(entries: Entry[]) {
    const terms = this.filter.toLowerCase().split(/\s+/);
    return entries
      .flatMap((entry) => {
        entry.row ??= entry.render();
        // The server may have found the match in the part that it cut off.
        if ((entry.filter ?? this.filter) === this.filter) return [entry.row];
        const cells = [...entry.row.children].slice(1);
        const text = cells.map((cell) => cell.textContent?.toLowerCase()).join(' ');
        return terms.every((term) => text.includes(term)) ? [entry.row] : [];
      })
      .reverse();
  }
}
