/**
 * The buffer for generated JavaScript: one line per operation, with a map from each line to its
 * site.
 *
 * To rule out code injection, text from a script reaches the output only through `text` and
 * `number`. Their literals cannot be terminated early, because every byte except letters, digits,
 * space and underscore is escaped. Lua variables are renamed to L plus a number.
 */

import { type Chunk, type NameKind, PART_CALL, Site } from '../site.js';

/** The details of a site other than its line: see Site. */
type SiteParts = [
  left?: string,
  right?: string,
  kind?: NameKind,
  callName?: string,
  isTail?: boolean,
];

export class Output {
  private readonly lines: string[] = [];
  /** The sites, inline caches and records that the code refers to as $S[0], $C0 and $R0. */
  readonly sites: Site[] = [];
  readonly fieldNames: string[] = [];
  readonly records: string[][] = [];
  /** The variables that always hold a Lua function. */
  readonly functions = new Set<string>();
  /** Callbacks that emit lambda-lifted functions at top level, after the main function. */
  readonly lifted: (() => void)[] = [];
  private readonly caches = new Map<string, number>();
  private labels = 0;
  /** Set for traced code: called with the line of each operation before it is emitted. */
  onLine: ((line: number) => void) | undefined = undefined;

  constructor(private readonly chunk: Chunk) {}

  line(code: string, site?: number): void {
    if (site !== undefined) this.chunk.sites[this.lines.length] = this.sites[site];
    this.lines.push(code);
  }

  /** Reserves a line that `fill` completes later. */
  reserve(): number {
    this.lines.push('');
    return this.lines.length - 1;
  }

  fill(at: number, code: string): void {
    this.lines[at] = code;
  }

  /** Emits the call of a part of a long block, which is no level of Lua's stack. */
  partCall(code: string): void {
    this.chunk.sites[this.lines.length] = PART_CALL;
    this.lines.push(code);
  }

  get lineCount(): number {
    return this.lines.length;
  }

  get code(): string {
    return this.lines.join('\n');
  }

  /** Creates the site of the operation about to be emitted. @returns its index */
  site(line: number, ...parts: SiteParts): number {
    this.onLine?.(line);
    return this.laterSite(line, ...parts);
  }

  /** Like `site`, for an operation that is emitted later: does not call `onLine`. */
  laterSite(line: number, ...parts: SiteParts): number {
    const [left = '', right = '', kind = '', callName = '', isTail = false] = parts;
    this.sites.push(new Site(this.chunk, line, left, right, kind, callName, isTail));
    return this.sites.length - 1;
  }

  /** Allocates an inline cache for a field. @returns the name of its variable */
  cache(name: string): string {
    this.fieldNames.push(name);
    return `$C${this.fieldNames.length - 1}`;
  }

  /** Like `cache`, but all accesses to a global within the chunk share one cache. */
  globalCache(name: string): string {
    let at = this.caches.get(name);
    if (at === undefined) {
      at = this.fieldNames.length;
      this.fieldNames.push(name);
      this.caches.set(name, at);
    }
    return `$C${at}`;
  }

  record(keys: string[]): string {
    this.records.push(keys);
    return `$R${this.records.length - 1}`;
  }

  /** A unique number for a label or variable. */
  unique(): number {
    return ++this.labels;
  }
}

/** A JavaScript literal for a byte string. */
export function text(value: string): string {
  const escaped = value.replace(
    /[^A-Za-z0-9 _]/g,
    (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
  return `'${escaped}'`;
}

export function number(value: number): string {
  if (value === Infinity) return '(1/0)';
  if (value === -Infinity) return '(-1/0)';
  if (Number.isNaN(value)) return 'NaN';
  if (value < 0 || (value === 0 && 1 / value < 0)) return `(-${String(-value)})`;
  return String(value);
}
