/**
 * Keeps what the user has typed and not yet saved. A form with such input is a draft. When its
 * region is loaded again, the draft moves to the element that has its old `data-place`.
 */
import { el } from '../dom.js';

const DRAFT = 'form[data-draft]';

/** Makes a form a draft from its first input on, until `endDraft`. */
export function trackDraft(form: HTMLElement): HTMLElement {
  form.addEventListener('input', () => form.toggleAttribute('data-draft', true));
  return form;
}

export function endDraft(form: HTMLElement): void {
  form.removeAttribute('data-draft');
}

export function hasDrafts(): boolean {
  return document.querySelector(DRAFT) !== null;
}

/** Puts the drafts in `region` back after `change` has replaced its content. */
export function keepDrafts(region: Element, change: () => void): void {
  const focused = document.activeElement as HTMLElement | null;
  const holders = [...region.querySelectorAll(DRAFT)]
    .map((form) => form.closest<HTMLElement>('[data-place]'))
    .filter((holder) => holder !== null)
    .filter((holder) => holder !== region && region.contains(holder));
  change();
  for (const holder of holders) {
    const place = region.querySelector(
      `[data-place="${CSS.escape(holder.dataset['place'] ?? '')}"]`,
    );
    const isRow = holder instanceof HTMLTableRowElement;
    // The element may have been deleted, or have moved to another page.
    if (place === null) region.append(isRow ? el('table', {}, holder) : holder);
    else if (isRow) place.closest('tr')?.after(holder);
    else place.replaceWith(holder);
    if (holder.contains(focused)) focused?.focus();
  }
}
