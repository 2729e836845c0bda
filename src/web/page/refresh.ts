/**
 * Reloads regions (parts.ts) in the background. A region is left alone while the user works in it or
 * if its content is the same, and otherwise keeps its scroll positions.
 */

/** What a replacement would interrupt. A view sets `data-hold` on content that it cannot restore. */
const IN_USE =
  '.editor, .expanded, [data-hold], details[open], line-chart:hover, :focus-visible, :active';
const SCROLLING = '.scroll, pre';

/** By region: loads its content again. A region that is loading or has failed has no entry. */
export const reloaders = new WeakMap<Element, () => Promise<(Node | false)[]>>();

/**
 * Refreshes the outermost regions in `parent` that have the attribute `data-live`.
 * @returns false if one of them was in use
 */
export async function refreshRegions(parent: Element): Promise<boolean> {
  let isComplete = true;
  for (const element of parent.querySelectorAll('[data-live]:not([data-live] *)')) {
    const reload = reloaders.get(element);
    if (reload === undefined) continue;
    const content = isInUse(element) ? undefined : await reload();
    // The user may have started an edit, or turned the page, while the content was loading.
    if (content === undefined || isInUse(element)) isComplete = false;
    else if (reloaders.get(element) === reload)
      replace(
        element,
        content.filter((part) => part !== false),
      );
  }
  return isComplete;
}

function isInUse(element: Element): boolean {
  const selection = getSelection();
  const fields = element.querySelectorAll<HTMLInputElement>('textarea, input:not([type=checkbox])');
  return (
    element.querySelector(IN_USE) !== null ||
    [...fields].some((field) => field.value !== '') ||
    (selection?.isCollapsed === false && selection.containsNode(element, true))
  );
}

function replace(element: Element, content: Node[]): void {
  const old = element.childNodes;
  if (old.length === content.length && content.every((node, i) => node.isEqualNode(old[i]))) return;
  keepScroll(element, () => element.replaceChildren(...content));
}

/** Restores the scroll positions in `element` after `change` has replaced its content. */
export function keepScroll(element: Element, change: () => void): void {
  const boxes = () => [document.documentElement, ...element.querySelectorAll(SCROLLING)];
  const positions = boxes().map((box) => ({ left: box.scrollLeft, top: box.scrollTop }));
  change();
  for (const [i, box] of boxes().entries()) box.scrollTo(positions[i]);
}
