/**
 * The pipeline of FT.AGGREGATE and FT.HYBRID: LOAD, GROUPBY, APPLY, FILTER, SORTBY and LIMIT.
 *
 *     hits ──▶ LOAD ──▶ APPLY ──▶ GROUPBY/REDUCE ──▶ SORTBY + LIMIT ──▶ reply or cursor
 *
 * Parsing only records the steps. `stages` resolves them after the query has run, because PARAMS may
 * come later in the command, and the names of vector distances come from the query.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import type { Formula } from '../aggregate/chunks.js';
import { type Copied, DocumentCopy } from '../aggregate/document-copy.js';
import {
  Collect,
  Count,
  FirstValue,
  PLAIN_REDUCERS,
  Quantile,
  RandomSample,
  type Reducer,
} from '../aggregate/reducers.js';
import type { Row, SortKeys } from '../aggregate/rows.js';
import type { Stage, Visit } from '../aggregate/stages.js';
import { Expression } from '../expression/expression.js';
import { isTrue } from '../expression/functions.js';
import { type Field, NumericField } from '../indexing/fields.js';
import { jsonPathOf } from '../indexing/source.js';
import { checkLimit } from '../limits.js';
import { bytesOf, JsonMatches, plain, storedNumber } from '../value.js';
import { noSuchProperty, notLoaded, type Page, type Request, type Wanted } from './request.js';
import type { Options, Tokens } from './tokens.js';

/** Adjacent SORTBY and LIMIT form one step, so that the sort keeps only the rows of the page. */
interface SortAndLimit {
  keys?: Tokens;
  page?: Page;
}

const SORTED_ROWS = 10;
const UNLIMITED_ROWS = 2 ** 31;
const SAMPLE_MAX = 1000;
const LOAD_COST = 8;

function visitorOf({ evaluate, name }: Formula): Visit['visit'] {
  return (row) => {
    const value = evaluate(row);
    if (name === undefined) return isTrue(value);
    if (value !== undefined) row.set(name, value);
    return true;
  };
}

export class Pipeline {
  hasLimit = false;
  hasLoad = false;
  hasSort = false;
  /** Whether to read on after the page is full, to get an exact `total`. */
  countsAll = false;
  /**
   * Counts the rows that reach the last SORTBY or LIMIT. Undefined if a later step drops or groups
   * rows.
   */
  total: { rows: number } | undefined = undefined;
  /** The properties that LOAD, APPLY and GROUPBY name as their output. */
  readonly named = new Set<string>();
  /** The first property of the last SORTBY, for WITHSORTKEYS. */
  sortedBy: string | undefined = undefined;
  private readonly steps: (() => void)[] = [];
  private sortAndLimit: SortAndLimit | undefined = undefined;
  // The state after the last step so far, during `stages`.
  private resolved: Stage[] = [];
  private known = new Set<string>();
  private isGrouped = false;
  private hasAllFields = false;

  constructor(private readonly request: Request) {}

  get options(): Options {
    const { request } = this;
    const { tokens } = request;
    return {
      LOAD: () => {
        const wanted = tokens.take('*') ? undefined : request.wanted();
        this.hasLoad = true;
        for (const { name } of wanted ?? []) this.named.add(name);
        this.add(() => this.load(wanted));
      },
      GROUPBY: () => this.parseGroup(tokens),
      APPLY: () => {
        const text = tokens.text();
        const name = tokens.take('AS') ? tokens.text() : text;
        this.named.add(name);
        this.add(() => this.apply(text, name));
      },
      FILTER: () => {
        const text = tokens.text();
        this.add(() => this.filter(text));
        this.sortAndLimit = undefined;
      },
      SORTBY: () => {
        // Without LIMIT or MAX, the first sort would silently keep only its default of ten rows.
        if (this.sortAndLimit?.keys && !this.sortAndLimit.page)
          throw new ReplyError(
            'Multiple SORTBY steps are not allowed. Sort multiple fields in a single step',
          );
        if (this.sortAndLimit?.keys) this.sortAndLimit = undefined;
        this.hasSort = true;
        const sortAndLimit = this.openSortAndLimit();
        sortAndLimit.keys = tokens.list();
        if (!tokens.take('MAX')) return;
        const count = tokens.integer() || SORTED_ROWS;
        // LIMIT 0 0 asks only for the total, whatever follows it.
        if (sortAndLimit.page?.count !== 0)
          sortAndLimit.page = { offset: sortAndLimit.page?.offset ?? 0, count };
      },
      LIMIT: () => this.limit(request.page('search-max-aggregate-results')),
    };
  }

  limit(page: Page): void {
    this.openSortAndLimit().page = page;
    this.hasLimit = true;
  }

  /** Ends the pipeline with the limit of `search-max-aggregate-results`. */
  cap(): void {
    const max = this.maxRows;
    if (max >= UNLIMITED_ROWS) return;
    this.steps.push(() => {
      const total = { rows: 0 };
      this.total ??= total;
      this.resolved.push({ kind: 'arrange', by: [], start: 0, end: max, readsOn: true, total });
    });
  }

  /**
   * Resolves the steps. Each call makes independent stages.
   * @param properties the properties that the input rows have
   */
  stages(properties: Iterable<string>): Stage[] {
    this.resolved = [];
    this.known = new Set(properties);
    this.isGrouped = this.hasAllFields = false;
    this.total = undefined;
    for (const step of this.steps) step();
    return this.resolved;
  }

  private get maxRows(): number {
    return this.request.settings['search-max-aggregate-results'];
  }

  private add(step: () => void): void {
    checkLimit('steps in a pipeline', this.steps.push(step));
    // A pending SORTBY stays open, because a later LIMIT still sets how many rows it keeps.
    if (!this.sortAndLimit?.keys) this.sortAndLimit = undefined;
  }

  private openSortAndLimit(): SortAndLimit {
    if (this.sortAndLimit === undefined) {
      const sortAndLimit = {};
      this.add(() => this.arrange(sortAndLimit));
      this.sortAndLimit = sortAndLimit;
    }
    return this.sortAndLimit;
  }

  private visit(cost: number, visit: Visit['visit'], copy: Visit['copy'], formula?: Formula): void {
    this.resolved.push({ kind: 'visit', cost, visit, copy, formula });
  }

  /**
   * Makes sure that the rows have a property, and adds an implicit LOAD if needed.
   * @param from `schema` allows loading any schema field; `pipeline` only SORTABLE ones
   * @param missing makes the error for a property that is not available
   */
  private need(name: string, from: 'schema' | 'pipeline' = 'schema', missing = notLoaded): string {
    if (this.known.has(name)) return name;
    if (this.isGrouped) throw missing(name, from);
    const field = this.request.index.field(name);
    if (field?.spec.options.has('SORTABLE') && !this.hasAllFields) {
      this.loadSortKey(name, field);
    } else if (name === '__key' || this.hasAllFields || (field && from === 'schema'))
      this.load([{ path: name, name }]);
    else throw missing(name, from);
    checkLimit('fields', this.known.add(name).size);
    return name;
  }

  private loadSortKey(name: string, field: Field): void {
    const { request } = this;
    // The index keeps one sort key, so a field with several JSON values comes from the document.
    const { loadsAllMatches } = request;
    const isSingle = loadsAllMatches && jsonPathOf(field.spec.path)?.isSingle;
    if (loadsAllMatches) this.load([{ path: name, name }]);
    const evaluate: Formula['evaluate'] = (row) => {
      const loaded = loadsAllMatches && row.get(name);
      if (loaded && loaded instanceof JsonMatches && (!isSingle || loaded.text.startsWith('[[')))
        return undefined;
      return row.sortKey(field);
    };
    const copy = (row: Row, into: Copied) => {
      into.sortKeys ??= new Map();
      into.sortKeys.set(field.spec.name, row.sortKey(field) ?? null);
    };
    const formula = { name, cost: 1, evaluate };
    this.visit(1, visitorOf(formula), copy, formula);
  }

  /** @param wanted undefined for `LOAD *` */
  private load(wanted: Wanted[] | undefined): void {
    if (this.isGrouped) throw new ReplyError('LOAD cannot be applied after projectors or reducers');
    const { request } = this;
    const { index } = request;
    this.hasAllFields ||= wanted === undefined;
    for (const { name } of wanted ?? []) this.known.add(name);
    const visit = (row: Row) => {
      const { key } = row.doc!;
      const source = row.doc instanceof DocumentCopy ? row.doc : request;
      if (!source.open(key)) return false;
      for (const [name, value] of wanted ? [] : source.whole()) {
        const isNumeric = typeof value === 'string' && index.field(name) instanceof NumericField;
        row.set(name, isNumeric ? storedNumber(value) : value);
      }
      let bytes = row.bytes;
      for (const { path, name } of wanted ?? []) {
        const value = path === '__key' ? key : (source.property(path) ?? row.get(path));
        // FT.HYBRID's rows begin with these two, but its reply has them in the order of LOAD.
        if (name === '__key' || name === '__score') row.delete(name);
        // A number that `LOAD *` has loaded keeps its text.
        const isLoaded = typeof value === 'number' && plain(row.at(name)) === value;
        if (value !== undefined && !isLoaded) row.set(name, value);
        checkLimit('bytes in a result', (bytes += bytesOf(value)));
      }
      return true;
    };
    this.visit(LOAD_COST + (wanted?.length ?? 0), visit, ({ doc }, into) => {
      if (!request.open(doc!.key)) into.isMissing = true;
      else if (wanted === undefined) into.whole = request.whole();
      for (const { path } of into.isMissing ? [] : (wanted ?? [])) {
        const value = path === '__key' ? undefined : request.property(path);
        if (value === undefined) continue;
        into.properties ??= new Map();
        into.properties.set(path, value);
      }
    });
  }

  /** Adds a stage that evaluates an expression. @param name undefined for a filter */
  private evaluate(text: string, name?: string): void {
    const { request } = this;
    const expression = new Expression(text, request.options.params, 'null');
    const { evaluate, parts, properties, readsMatchedWords } = expression;
    for (const each of properties) this.need(each, 'pipeline');
    const copy = (row: Row, into: Copied) => {
      into.matchedWords = row.matchedWords();
    };
    const formula = { name, cost: parts, evaluate };
    if (readsMatchedWords) this.visit(parts, visitorOf(formula), copy);
    else this.visit(parts, visitorOf(formula), undefined, formula);
  }

  private apply(text: string, name: string): void {
    this.evaluate(text, name);
    this.known.add(name);
  }

  private filter(text: string): void {
    this.evaluate(text);
    this.total = undefined;
  }

  private sortKeys(list: Tokens): SortKeys {
    return list.each(() => ({ name: this.need(list.property()), direction: list.direction() }));
  }

  private arrange({ keys, page }: SortAndLimit): void {
    const by = keys ? this.sortKeys(keys.rewound()) : [];
    const { offset, count } = page ?? { offset: 0, count: by.length > 0 ? SORTED_ROWS : Infinity };
    const end = by.length > 0 ? Math.min(offset + count, this.maxRows) : offset + count;
    const readsOn = this.countsAll || this.isGrouped || count === 0;
    this.total = { rows: 0 };
    this.sortedBy = by[0]?.name ?? this.sortedBy;
    this.resolved.push({ kind: 'arrange', by, start: offset, end, readsOn, total: this.total });
  }

  private parseGroup(tokens: Tokens): void {
    const names = tokens.list().each((list) => list.property());
    const reducers = new Map<string, () => Reducer>();
    while (tokens.take('REDUCE')) {
      const kind = tokens.text().toUpperCase();
      const list = tokens.list();
      const name = tokens.take('AS')
        ? tokens.text()
        : `__generated_alias${kind}${list.all.join(',').replaceAll('@', '')}`.toLowerCase();
      if (reducers.has(name) || names.includes(name))
        throw new ReplyError(`Property \`${name}\` specified more than once`);
      reducers.set(name, () => {
        const args = list.rewound();
        const reducer = this.reducer(kind, args);
        args.end();
        return reducer;
      });
    }
    checkLimit('fields', names.length + reducers.size);
    for (const name of [...names, ...reducers.keys()]) this.named.add(name);
    this.sortAndLimit = undefined;
    this.add(() => {
      for (const name of names) this.need(name, 'schema', noSuchProperty);
      const made = new Map([...reducers].map(([name, make]) => [name, make()]));
      this.resolved.push({ kind: 'group', names, reducers: made });
      this.known = new Set([...names, ...made.keys()]);
      this.isGrouped = true;
      this.total = this.sortedBy = undefined;
    });
  }

  private reducer(kind: string, list: Tokens): Reducer {
    const property = (from = list) => this.need(from.property());
    if (kind in PLAIN_REDUCERS) return { input: property(), begin: PLAIN_REDUCERS[kind] };
    switch (kind) {
      case 'COUNT':
        return { input: undefined, begin: () => new Count() };
      case 'QUANTILE': {
        const [name, part] = [property(), list.number(0, 1)];
        // The resolution of Redis's estimate. This result is exact.
        if (list.hasNext) list.integer(1, SAMPLE_MAX);
        return { input: name, begin: (budget) => new Quantile(part, budget) };
      }
      case 'FIRST_VALUE': {
        const [name, by] = [property(), list.take('BY') ? this.sortKeys(list) : []];
        return { input: by[0]?.name, begin: (budget) => new FirstValue(name, by, budget) };
      }
      case 'RANDOM_SAMPLE': {
        const [name, size] = [property(), list.integer(0, SAMPLE_MAX)];
        const { random } = this.request.call.server;
        return { input: name, begin: (budget) => new RandomSample(size, random, budget) };
      }
      case 'COLLECT': {
        list.expect('FIELDS');
        const names = list.take('*') ? undefined : list.list().each(property);
        const by = list.take('SORTBY') ? this.sortKeys(list.list()) : [];
        const [offset, count] = list.take('LIMIT')
          ? [list.integer(), list.integer()]
          : [0, by.length > 0 ? SORTED_ROWS : Infinity];
        const collection = { names, by, offset, count };
        return { input: undefined, begin: (budget) => new Collect(collection, budget) };
      }
      default:
        throw list.bad(`No such reducer: ${kind}`);
    }
  }
}
