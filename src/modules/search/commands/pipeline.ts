/**
 * The pipeline of FT.AGGREGATE and FT.HYBRID: LOAD, GROUPBY, APPLY, FILTER, SORTBY and LIMIT.
 *
 *     hits ──▶ LOAD ──▶ APPLY ──▶ GROUPBY/REDUCE ──▶ SORTBY + LIMIT ──▶ reply or cursor
 *
 * Parsing only records the steps. `build` chains them after the query has run, because PARAMS may
 * come later in the command, and the names of vector distances come from the query.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import { Expression } from '../aggregate/expression.js';
import { isTrue } from '../aggregate/functions.js';
import {
  collect,
  counter,
  firstValue,
  grouped,
  PLAIN_REDUCERS,
  quantile,
  type Reducer,
  randomSample,
} from '../aggregate/reducers.js';
import { paged, type Row, type Rows, type SortKeys, sorted, visited } from '../aggregate/rows.js';
import { NumericField } from '../indexing/fields.js';
import { jsonPathOf } from '../indexing/source.js';
import { checkLimit } from '../limits.js';
import { bytesOf, JsonMatches, numberOf } from '../value.js';
import { noSuchProperty, notLoaded, type Page, type Request, type Wanted } from './request.js';
import type { Options, Tokens } from './tokens.js';

/** Adjacent SORTBY and LIMIT form one step, so that the sort keeps only the rows of the page. */
interface Arrangement {
  keys?: Tokens;
  page?: Page;
}

const SORTED_ROWS = 10;
const UNLIMITED_ROWS = 2 ** 31;
const SAMPLE_MAX = 1000;
const LOAD_COST = 8;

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
  private arrangement: Arrangement | undefined = undefined;
  // The output of the last step so far, during `build`.
  private rows: Rows = undefined!;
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
        this.arrangement = undefined;
      },
      SORTBY: () => {
        // Without LIMIT or MAX, the first sort would silently keep only its default of ten rows.
        if (this.arrangement?.keys && !this.arrangement.page)
          throw new ReplyError(
            'Multiple SORTBY steps are not allowed. Sort multiple fields in a single step',
          );
        if (this.arrangement?.keys) this.arrangement = undefined;
        this.hasSort = true;
        const arrangement = this.arranged();
        arrangement.keys = tokens.list();
        if (!tokens.take('MAX')) return;
        const count = tokens.integer() || SORTED_ROWS;
        // LIMIT 0 0 asks only for the total, whatever follows it.
        if (arrangement.page?.count !== 0)
          arrangement.page = { offset: arrangement.page?.offset ?? 0, count };
      },
      LIMIT: () => this.limit(request.page('search-max-aggregate-results')),
    };
  }

  limit(page: Page): void {
    this.arranged().page = page;
    this.hasLimit = true;
  }

  /** Ends the pipeline with the limit of `search-max-aggregate-results`. */
  cap(): void {
    const max = this.maxRows;
    if (max >= UNLIMITED_ROWS) return;
    this.steps.push(() => {
      this.total ??= this.counted();
      this.rows = paged(this.rows, 0, max, Infinity);
    });
  }

  /**
   * Chains the steps. Each call makes an independent chain.
   * @param properties the properties that the input rows have
   */
  build(rows: Rows, properties: Iterable<string>): Rows {
    this.rows = rows;
    this.known = new Set(properties);
    this.isGrouped = this.hasAllFields = false;
    this.total = undefined;
    for (const step of this.steps) step();
    return this.rows;
  }

  private get maxRows(): number {
    return this.request.settings['search-max-aggregate-results'];
  }

  /** Adds a stage that counts the rows. */
  private counted(): { rows: number } {
    const total = { rows: 0 };
    this.visit(1, () => ++total.rows > 0);
    return total;
  }

  private add(step: () => void): void {
    checkLimit('steps in a pipeline', this.steps.push(step));
    // A pending SORTBY stays open, because a later LIMIT still sets how many rows it keeps.
    if (!this.arrangement?.keys) this.arrangement = undefined;
  }

  private arranged(): Arrangement {
    if (this.arrangement === undefined) {
      const arrangement = {};
      this.add(() => this.arrange(arrangement));
      this.arrangement = arrangement;
    }
    return this.arrangement;
  }

  private visit(cost: number, visit: (row: Row) => boolean): void {
    this.rows = visited(this.rows, visit, cost, this.request.pace);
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
      // The index keeps one sort key, so a field with several JSON values comes from the document.
      const { loadsAllMatches } = this.request;
      const isSingle = loadsAllMatches && jsonPathOf(field.spec.path)?.isSingle;
      if (loadsAllMatches) this.load([{ path: name, name }]);
      this.visit(1, (row) => {
        const loaded = row.get(name);
        if (loaded instanceof JsonMatches && (!isSingle || loaded.json.startsWith('[[')))
          return true;
        const value = row.doc!.sortKey(field) ?? null;
        if (value !== null) row.set(name, value);
        return true;
      });
    } else if (name === '__key' || this.hasAllFields || (field && from === 'schema'))
      this.load([{ path: name, name }]);
    else throw missing(name, from);
    checkLimit('fields', this.known.add(name).size);
    return name;
  }

  /** @param wanted undefined for `LOAD *` */
  private load(wanted: Wanted[] | undefined): void {
    if (this.isGrouped) throw new ReplyError('LOAD cannot be applied after projectors or reducers');
    const { request } = this;
    const { index } = request;
    this.hasAllFields ||= wanted === undefined;
    for (const { name } of wanted ?? []) this.known.add(name);
    this.visit(LOAD_COST + (wanted?.length ?? 0), (row) => {
      const { key } = row.doc!;
      if (!request.open(key)) return false;
      for (const [name, value] of wanted ? [] : request.whole()) {
        row.set(name, index.field(name) instanceof NumericField ? numberOf(value) : value);
      }
      let bytes = row.bytes;
      for (const { path, name } of wanted ?? []) {
        const value = path === '__key' ? key : (request.property(path) ?? row.get(path));
        // FT.HYBRID's rows begin with these two, but its reply has them in the order of LOAD.
        if (name === '__key' || name === '__score') row.delete(name);
        if (value !== undefined) row.set(name, value);
        checkLimit('bytes in a result', (bytes += bytesOf(value)));
      }
      return true;
    });
  }

  private expression(text: string): Expression {
    const expression = new Expression(text, this.request.options.params, 'null');
    for (const name of expression.properties) this.need(name, 'pipeline');
    return expression;
  }

  private apply(text: string, name: string): void {
    const { evaluate, parts } = this.expression(text);
    this.known.add(name);
    this.visit(parts, (row) => {
      row.set(name, evaluate(row));
      return true;
    });
  }

  private filter(text: string): void {
    const { evaluate, parts } = this.expression(text);
    this.visit(parts, (row) => isTrue(evaluate(row)));
    this.total = undefined;
  }

  private sortKeys(list: Tokens): SortKeys {
    return list.each(() => ({ name: this.need(list.property()), direction: list.direction() }));
  }

  private arrange({ keys, page }: Arrangement): void {
    const by = keys ? this.sortKeys(keys.rewound()) : [];
    const { offset, count } = page ?? { offset: 0, count: by.length > 0 ? SORTED_ROWS : Infinity };
    this.total = this.counted();
    if (by.length > 0) {
      this.rows = sorted(this.rows, by, Math.min(offset + count, this.maxRows), this.request.pace);
      this.sortedBy = by[0].name;
    }
    const readsOn = this.countsAll || this.isGrouped || count === 0;
    this.rows = paged(this.rows, offset, offset + count, readsOn ? Infinity : offset + count);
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
    this.arrangement = undefined;
    this.add(() => {
      for (const name of names) this.need(name, 'schema', noSuchProperty);
      const made = new Map([...reducers].map(([name, make]) => [name, make()]));
      this.rows = grouped(this.rows, names, made, this.request.pace);
      this.known = new Set([...names, ...made.keys()]);
      this.isGrouped = true;
      this.total = this.sortedBy = undefined;
    });
  }

  private reducer(kind: string, list: Tokens): Reducer {
    const property = (from = list) => this.need(from.property());
    if (kind in PLAIN_REDUCERS) return PLAIN_REDUCERS[kind](property());
    switch (kind) {
      case 'COUNT':
        return counter;
      case 'QUANTILE':
        return quantile(property(), list.number(0, 1));
      case 'FIRST_VALUE':
        return firstValue(property(), list.take('BY') ? this.sortKeys(list) : []);
      case 'RANDOM_SAMPLE':
        return randomSample(
          property(),
          list.integer(0, SAMPLE_MAX),
          this.request.call.server.random,
        );
      case 'COLLECT': {
        list.expect('FIELDS');
        const names = list.take('*') ? undefined : list.list().each(property);
        const by = list.take('SORTBY') ? this.sortKeys(list.list()) : [];
        if (list.take('LIMIT')) return collect(names, by, list.integer(), list.integer());
        return collect(names, by, 0, by.length > 0 ? SORTED_ROWS : Infinity);
      }
      default:
        throw list.bad(`No such reducer: ${kind}`);
    }
  }
}
