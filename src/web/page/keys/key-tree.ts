/**
 * Shows keys as a tree, split at a delimiter. Each open branch is a Level with a scan
 * of its own, which counts all of its keys and lists the first ones. A small branch needs no scan,
 * because its parent has listed all of its keys. A closed branch holds nothing.
 */
import type { FilterRequest, ListedKey, PrefixCounts } from '../../contract/keys.js';
import type { RequestOf } from '../../contract/routes.js';
import { ask, el } from '../dom.js';
import * as format from '../format.js';
import { compareNames, decode, encode, latin1Element } from '../names.js';
import { integer, keyCount } from '../parts.js';
import { typeName } from '../types.js';
import { partEnd } from './delimiter.js';
import { Latest, type Owner, Scan } from './scan.js';
import { BRANCHES_KEPT, type Branch, Tally } from './tally.js';

export type Filter = Required<FilterRequest>;

export interface Choice {
  choose: (key: string) => void;
  chosen: () => string | null;
  /** Prefixes whose branches are open. */
  open: Set<string>;
  delimiter: string;
}

/** Up to this many keys with a common prefix are listed without a branch. */
const FEW = 3;
/** The named keys, the numbered keys and the branches that a level lists at first. */
const LISTED = 500;
/** As in api/prefixes.ts. */
const PREFIX_MAX_BYTES = 1024;

export class Level {
  element = el('div');
  readonly scans: Latest;
  readonly exact: string | undefined;
  readonly prefix: string;
  #list = el('ul');
  #rest = el('p', { class: 'note', hidden: true });
  #limit = LISTED;
  #isDone = false;
  #tally = new Tally();
  /** The listed keys by the prefix of their branch ('' for leaves), then by name. */
  #groups = new Map<string, Map<string, ListedKey>>();
  #leafRows = new Map<string, HTMLElement>();
  #branchRows = new Map<string, BranchRow>();

  /**
   * @param known all keys of the level, if they are known
   * @param exact a key that is already shown as the exact match
   */
  constructor(
    public owner: Owner,
    readonly filter: Filter,
    readonly choice: Choice,
    { known, exact }: { known?: ListedKey[]; exact?: string },
  ) {
    this.scans = new Latest(owner);
    this.exact = exact;
    this.prefix = decode(filter.prefix);
    if (known === undefined) this.#scan();
    else this.#showKnown(known);
  }

  #showKnown(known: ListedKey[]) {
    this.#limit = known.length;
    this.element.append(this.#list);
    this.#remember(known);
    const branches: PrefixCounts['branches'] = [];
    for (const [prefix, { size }] of this.#groups) if (prefix) branches.push([prefix, size, 0]);
    this.#add({ count: known.length, bytes: 0, branches, keys: [] }, true);
    this.#render();
  }

  #scan() {
    this.owner = this.scans.next();
    this.#isDone = false;
    this.#tally = new Tally();
    for (const map of [this.#groups, this.#leafRows, this.#branchRows]) map.clear();
    this.#render();
    const { delimiter } = this.choice;
    const scan = new Scan(this.owner, {
      request: (cursor) => ask('tree', { ...this.filter, ...this.#wanted(), delimiter, cursor }),
      add: (slice, isDone) => this.#add(slice, isDone),
      draw: () => this.#render(),
      summary: (isDone) => this.#summary(isDone),
      restart: () => this.#scan(),
    });
    this.element.replaceChildren(scan.element, this.#rest, this.#list);
  }

  #wanted(): Pick<RequestOf<'tree'>, 'leaves' | 'numbered' | 'nested'> {
    const leaves = [...(this.#groups.get('')?.keys() ?? [])];
    const numbered = leaves.filter((name) => this.#isNumbered(name)).length;
    const all = [...this.#groups.values()].reduce((sum, { size }) => sum + size, 0);
    return {
      leaves: this.#limit - (leaves.length - numbered),
      numbered: this.#limit - numbered,
      nested: this.#limit - (all - leaves.length),
    };
  }

  #isNumbered(name: string) {
    return /\d/.test(name.charAt(this.prefix.length));
  }

  #summary(isDone: boolean) {
    const { count } = this.#tally;
    if (!isDone) return `${keyCount(count)} so far.`;
    if (count > 0) return `${keyCount(count)} found.`;
    return this.exact === undefined ? 'No key found.' : 'No other key found.';
  }

  #add(slice: PrefixCounts & { keys: ListedKey[] }, isDone: boolean) {
    this.#isDone = isDone;
    this.#tally.add(slice);
    this.#remember(slice.keys);
  }

  #remember(keys: ListedKey[]) {
    for (const key of keys) {
      const name = decode(key.key);
      const end = partEnd(name, this.prefix.length, this.choice.delimiter);
      const prefix = end > PREFIX_MAX_BYTES ? '' : name.slice(0, end);
      this.#groups.set(prefix, (this.#groups.get(prefix) ?? new Map()).set(name, key));
    }
  }

  #render() {
    const leaves = [...(this.#groups.get('') ?? [])];
    const branches = [];
    let covered = leaves.length;
    for (const branch of this.#tally.top('count', this.#limit)) {
      const members = this.#groups.get(branch.prefix);
      if (branch.count <= FEW && members?.size === branch.count) leaves.push(...members);
      else branches.push(branch);
      covered += branch.count;
    }
    branches.sort((a, b) => compareNames(a.prefix, b.prefix));
    const shown = leaves.filter(([, { key }]) => key !== this.exact);
    shown.sort(([a], [b]) => compareNames(a, b));
    const isOnly = this.#isDone && branches.length === 1 && shown.length === 0;
    this.#branchRows = new Map(branches.map((one) => [one.prefix, this.#branchRow(one, isOnly)]));
    this.#leafRows = new Map(
      shown.map(([name, key]) => [name, this.#leafRows.get(name) ?? leaf(key, this.choice)]),
    );
    const rows = [
      ...[...this.#branchRows].map(([prefix, { element }]) => [prefix, element] as const),
      ...this.#leafRows,
    ];
    rows.sort(([a], [b]) => Number(this.#isNumbered(a)) - Number(this.#isNumbered(b)));
    arrange(
      this.#list,
      rows.map(([, element]) => element),
    );
    this.#showRest(this.#tally.count - covered);
  }

  /** @param isOnly whether the level has nothing else to show */
  #branchRow({ count, isExact, prefix }: Branch, isOnly: boolean) {
    const row = this.#branchRows.get(prefix) ?? new BranchRow(this, prefix);
    const isFinal = this.#isDone && isExact;
    const members = this.#groups.get(prefix);
    row.known = isFinal && members?.size === count ? [...members.values()] : undefined;
    row.count.textContent = `${isFinal ? '' : '≥ '}${integer(count)}`;
    if (isOnly) row.details.open = true;
    return row;
  }

  /** @param count the keys that are neither listed nor in a listed branch */
  #showRest(count: number) {
    const rest = this.#rest;
    if (rest.hidden === count > 0) {
      const showMore = () => {
        this.#limit = BRANCHES_KEPT;
        this.#scan();
      };
      const more =
        this.#limit < BRANCHES_KEPT
          ? el('button', { type: 'button', onclick: showMore }, 'Show more')
          : 'Narrow the search to see them.';
      rest.replaceChildren(el('span'), ' ', more);
    }
    rest.hidden = count <= 0;
    rest.firstElementChild?.replaceChildren(`Not listed: ${keyCount(count)}.`);
  }
}

class BranchRow {
  readonly element: HTMLElement;
  readonly details: HTMLDetailsElement;
  count = el('small');
  /** All keys of the branch, if its parent has listed them. */
  known: ListedKey[] | undefined;

  constructor({ choice, filter, owner }: Level, prefix: string) {
    const summary = el('summary', {}, latin1Element(prefix), ' ', this.count);
    const open = choice.open.has(prefix) || decode(choice.chosen() ?? '').startsWith(prefix);
    const details = el('details', { open }, summary) as HTMLDetailsElement;
    const content = new Latest(owner);
    details.addEventListener('toggle', () => {
      choice.open[details.open ? 'add' : 'delete'](prefix);
      content.end();
      summary.nextSibling?.remove();
      if (!details.open) return;
      const below = { ...filter, prefix: encode(prefix) };
      details.append(new Level(content.next(), below, choice, { known: this.known }).element);
    });
    this.details = details;
    this.element = el('li', {}, details);
  }
}

/** Like `replaceChildren`, but rows that stay are not moved, so that they keep the focus. */
function arrange(list: HTMLElement, rows: HTMLElement[]) {
  const wanted = new Set<Element>(rows);
  for (const child of [...list.children]) if (!wanted.has(child)) child.remove();
  let next = list.firstElementChild;
  for (const row of rows) {
    if (row === next) next = row.nextElementSibling;
    else list.insertBefore(row, next);
  }
}

export function leaf({ key, ttlMs, type }: ListedKey, choice: Choice) {
  const button = el(
    'button',
    { type: 'button', class: 'key', 'aria-current': key === choice.chosen() },
    latin1Element(decode(key)),
  );
  button.addEventListener('click', () => {
    for (const other of document.querySelectorAll('.tree [aria-current=true]'))
      other.removeAttribute('aria-current');
    button.setAttribute('aria-current', 'true');
    choice.choose(key);
  });
  return el('li', { class: 'leaf' }, button, el('small', {}, leafLabel({ ttlMs, type })));
}

export function leafLabel({ ttlMs, type }: Pick<ListedKey, 'type' | 'ttlMs'>) {
  return typeName(type) + (ttlMs === null || ttlMs === -1 ? '' : ` · ${format.ttl(ttlMs)}`);
}
