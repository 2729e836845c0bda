/**
 * Stand-ins for long strings as the keys of a Map. V8 hashes a string of more than 16,383
 * characters by its length alone, so a lookup would compare it with every key of that length.
 *
 * Here the strings are the leaves of a trie. Its root branches on the length, and each other node
 * on one position at which two of them differ. A lookup compares one whole string at most.
 */

const HASHED_MAX_LENGTH = 16_383;
/** The position on which the root branches. */
const LENGTH = -1;

export function isLongKey(key: unknown): key is string {
  return typeof key === 'string' && key.length > HASHED_MAX_LENGTH;
}

/** The one object that stands for a string. */
export class LongKey {
  constructor(readonly text: string) {}
}

class Branch {
  readonly children = new Map<number, Branch | LongKey>();

  constructor(private readonly position: number) {}

  codeOf(text: string): number {
    return this.position === LENGTH ? text.length : text.charCodeAt(this.position);
  }

  get(text: string): Branch | LongKey | undefined {
    return this.children.get(this.codeOf(text));
  }

  set(text: string, child: Branch | LongKey): this {
    this.children.set(this.codeOf(text), child);
    return this;
  }
}

export class LongKeys {
  private readonly root = new Branch(LENGTH);

  find(text: string): LongKey | undefined {
    const { leaf } = this.descend(text);
    return leaf?.text === text ? leaf : undefined;
  }

  /** Finds or creates the stand-in. */
  add(text: string): LongKey {
    const { branch, leaf } = this.descend(text);
    if (leaf?.text === text) return leaf;
    const key = new LongKey(text);
    const fork =
      leaf && new Branch(difference(leaf.text, text)).set(leaf.text, leaf).set(text, key);
    branch.set(text, fork ?? key);
    return key;
  }

  /** @returns the stand-in, if there was one */
  remove(text: string): LongKey | undefined {
    const { parent, branch, leaf } = this.descend(text);
    if (leaf?.text !== text) return undefined;
    const { children } = branch;
    children.delete(branch.codeOf(text));
    if (children.size === 1) parent?.set(text, children.values().next().value!);
    return leaf;
  }

  /** The only leaf that can have this text, and the two nodes above its place. */
  private descend(text: string): {
    parent: Branch | undefined;
    branch: Branch;
    leaf: LongKey | undefined;
  } {
    let parent: Branch | undefined;
    for (let branch = this.root; ;) {
      const child = branch.get(text);
      if (!(child instanceof Branch)) return { parent, branch, leaf: child };
      parent = branch;
      branch = child;
    }
  }
}

/** The first position at which two strings of one length differ. V8 compares slices natively. */
function difference(a: string, b: string): number {
  let from = 0;
  for (let end = a.length; end - from > 1;) {
    const middle = (from + end) >>> 1;
    if (a.slice(from, middle) === b.slice(from, middle)) from = middle;
    else end = middle;
  }
  return from;
}
