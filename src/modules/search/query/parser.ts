/**
 * The query language, parsed by recursive descent into the tree of tree.ts. From dialect 2 on:
 *
 *     query   = or [ "=>" "[" "KNN" k @field $param option* "]" [attributes] ]
 *     or      = and { "|" and }
 *     and     = unary { unary }
 *     unary   = ("-" | "~") unary | atom { attributes }
 *     atom    = "(" or ")" | "*" | term | %fuzzy% | "a phrase"
 *             | @field { "|" @field } ":" unary          text in these fields
 *             | @field ":" "{" tag { "|" tag } "}"
 *             | @field ":" "[" range, circle, shape or VECTOR_RANGE "]"
 *             | @field ("==" | "!=" | "<" | "<=" | ">" | ">=") number
 *             | "ismissing(" @field ")"
 *     attributes = "=>" "{" { $name ":" value [";"] } "}"
 *
 * Terms and tags are parsed in patterns.ts.
 *
 * Dialect 1 has other precedences: a run of plain words binds tightest, then `|`, then the implicit
 * AND. It has no parameters or KNN, and an unknown field matches nothing instead of failing.
 *
 * A part that consists only of stop words is dropped.
 *
 * Source: https://redis.io/docs/latest/develop/ai/search-and-query/advanced-concepts/query_syntax/
 */
import { ReplyError } from '../../../resp/reply-error.js';
import {
  type Field,
  GeoField,
  NumericField,
  ShapeField,
  TagField,
  TextField,
} from '../indexing/fields.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { VectorField } from '../indexing/vector-field.js';
import { QUOTED, WORD } from '../scanner.js';
import { parseShape, RELATIONS } from '../shapes.js';
import { folded, unescaped, wordsOf } from '../text/words.js';
import { numberOf } from '../value.js';
import { boundOf, circleOf, setVectorOption, vectorClause } from './clauses.js';
import { PatternScanner, TERM } from './patterns.js';
import type { Node, Pattern, Query, QueryOptions } from './tree.js';

/**
 * What is ignored between words: punctuation that is no operator, a backslash that escapes nothing, an `=` that
 * does not start `=>`, an `@` or `$` without a name, and an apostrophe that does not open a quoted string.
 */
const NOISE =
  /(?:[\0- \x7f,.!#&+/<>?^`]|\\(?=[A-Za-z0-9\x80-\xff])|=(?!>)|[@$](?![\w\x80-\xff\\]| +\w+:)|(?<=[\w\x80-\xff])'|'(?![^']*'))+/y;
/** Dialect 1 also ignores `$` and every apostrophe. */
const DIALECT_1_NOISE =
  /(?:[\0- \x7f,.!#&+/<>?^`'$]|\\(?=[A-Za-z0-9\x80-\xff])|=(?!>)|@(?![\w\x80-\xff\\]| +\w+:))+/y;
/** A quoted string, unless a `*` after it makes it a prefix. */
const PHRASE = new RegExp(`(?:${QUOTED.source})(?!\\*)`, 'sy');
/** A `*` that stands alone, unlike those of `a.*` and `a-*`. */
const MATCH_ALL = /(?<=(?:^|[\0- ()|\]}])[-~]*)\*(?=$|[\0- )|=@])/y;
const DIALECT_1_MATCH_ALL = /\*(?![\w\x80-\xff\\"*])/y;
/** A value in brackets or attributes. A leading `(` marks an exclusive bound. */
const ARGUMENT = /\(? *[^\t-\r ,;()[\]{}|]+/y;
/** In dialect 1, two dots also separate arguments, as in `[0..inf]`. */
const DIALECT_1_ARGUMENT = /(?:\.\.)?\(? *(?:(?!\.\.)[^\t-\r ,;()[\]{}|])+/y;
/** What may precede a number, in any order: signs, and the `(` of an exclusive bound. */
const SIGNS = /[-+(\t-\r ]+/y;
/** A number or parameter that an operator follows without a blank, as in `@n>1=>{…}`. */
const ATTACHED_NUMBER = /(?:\d+(?:\.\d+)?(?:e[-+]?\d+)?|inf|\$\w+)(?=[=@~]|-@)/iy;
/** What splits `covid-19` and `3.14` into terms, as it does in a document. This `-` is no negation. */
const JOINT = /(?:(?<=[\w\x80-\xff*])-|(?<=\d)\.)(?=\d)/y;

/** Undefined for a part of the query that has only stop words. */
type Part = Node | undefined;
/** A field with the offset of its name. An unknown field, which only dialect 1 allows, is undefined. */
type FieldName = { field: Field | undefined; at: number };

export function parseQuery(text: string, index: SearchIndex, options: QueryOptions): Query {
  return new Parser(text, index, options).query();
}

function joined(kind: 'and' | 'or', parts: Part[]): Part {
  const children = parts.filter((part) => part !== undefined);
  return children.length > 1 ? { kind, children } : children[0];
}

function invalidAttribute(name: string, value: string): ReplyError {
  return new ReplyError(`Invalid value (${value}) for \`${name}\``);
}

class Parser extends PatternScanner {
  private readonly language: string;
  /** The fields of the enclosing `@field:`. */
  private enclosingFields: (Field | undefined)[] | undefined = undefined;
  /** Intersections such as `covid-19`, whose terms SLOP counts like those around them. */
  private readonly compounds = new Map<Part, Part[]>();
  private synonymGroups: Map<string, string[]> | undefined = undefined;

  constructor(
    text: string,
    private readonly index: SearchIndex,
    options: QueryOptions,
  ) {
    super(text, options);
    this.language = options.language ?? index.definition.language;
  }

  query(): Query {
    const hasParts = this.skipToPart();
    const root = hasParts ? this.expression() : undefined;
    const knn = !this.isDialect1 && this.at > 0 && this.take('=>') ? this.knn() : undefined;
    if (this.peek() !== '') throw this.error();
    return { root: root ?? { kind: knn && hasParts ? 'all' : 'none' }, knn };
  }

  /** Skips ignored punctuation. @returns whether another operand of an intersection follows */
  private skipToPart(): boolean {
    this.match(this.isDialect1 ? DIALECT_1_NOISE : NOISE);
    return !['', ')', '|', '='].includes(this.peek());
  }

  private expression(): Part {
    const unary = () => this.unary();
    return this.isDialect1
      ? this.intersection(() => this.union(unary))
      : this.union(() => this.intersection(unary));
  }

  private intersection(part: () => Part): Part {
    const parts = [part()];
    while (this.skipToPart()) parts.push(part());
    return joined(
      'and',
      parts.flatMap((each) => this.compounds.get(each) ?? [each]),
    );
  }

  private union(part: () => Part): Part {
    return joined('or', this.alternatives(part));
  }

  /** One or more parts, separated by `|`. */
  private alternatives<T>(part: () => T): T[] {
    const parts = [part()];
    while (this.take('|')) parts.push(this.counted(part()));
    return parts;
  }

  private unary(): Part {
    return this.nested(() => {
      if (!this.skipToPart()) throw this.error();
      const sign = this.match(/[-~]/y);
      if (sign !== undefined) {
        const child = this.counted(this.unary());
        if (sign === '-' && child?.kind === 'not') return child.child;
        return child && { kind: sign === '-' ? 'not' : 'optional', child };
      }
      const node = this.counted(this.atom());
      const set = (name: string, value: string) => node && this.setAttribute(node, name, value);
      for (this.skipToPart(); this.attributes(set); this.skipToPart()) this.compounds.delete(node);
      return node;
    });
  }

  private atom(): Part {
    if (this.take('(')) {
      const node = this.expression();
      this.expect(')');
      return node;
    }
    if (this.peek() === '@') return this.fieldClause();
    if (!this.isDialect1 && this.match(/ismissing *\(/iy)) return this.missing();
    const quoted = this.match(PHRASE);
    if (quoted !== undefined) return this.phrase(quoted.slice(1, -1));
    const percents = this.match(/%{1,3}/y);
    if (percents !== undefined) return this.fuzzy(percents);
    if (this.takeMatchAll()) return { kind: 'all' };
    const words = [this.word()];
    // In dialect 1, a run of plain words is one operand: `-a b` excludes the documents that have both.
    while (this.match(JOINT) || (this.isDialect1 && this.skipToPart() && this.sees(TERM)))
      words.push(this.counted(this.word()));
    const node = joined('and', words);
    if (node && words.length > 1 && !this.isDialect1) this.compounds.set(node, words);
    return node;
  }

  /** From dialect 2 on, `*` cannot follow `@field:`. */
  private takeMatchAll(): boolean {
    if (this.isDialect1) return this.match(DIALECT_1_MATCH_ALL) !== undefined;
    return !this.enclosingFields && this.match(MATCH_ALL) !== undefined;
  }

  /** @param percents the opening `%` signs, one for each edit */
  private fuzzy(percents: string): Node {
    const text = this.match(/-?\d+(?:\.\d+)?(?= *%)/y) ?? folded(this.literal());
    this.expect(percents);
    return { kind: 'fuzzy', text, edits: percents.length };
  }

  private isStopWord(word: string): boolean {
    return !this.options.keepsStopWords && this.index.stopWords.has(word);
  }

  private word(): Part {
    const node = this.term();
    node.text = folded(node.text);
    if (node.kind !== 'word') return node;
    if (node.text === '') return this.emptyText();
    if (this.isStopWord(node.text)) return undefined;
    return this.language === 'chinese' ? this.segmented(node) : node;
  }

  /**
   * Chinese has no spaces, so a term also matches as the words that it consists of. The whole term
   * stays, because the segmenter may keep it in one piece in the context of a document.
   */
  private segmented(node: Pattern): Part {
    const choices: Part[] = [node];
    for (const text of [node.text, ...this.synonymsOf(node.text)]) {
      const words = this.wordsIn(text.replace(/[^\w\x80-\xff]/g, '\\$&'));
      if (words[0]?.text !== text) choices.push(joined('and', words));
      // The term is only punctuation and stop words.
      if (text === node.text && words.length === 0) return undefined;
    }
    return joined('or', choices);
  }

  /** The plan looks up each synonym as one term, which misses those that the segmenter splits. */
  private synonymsOf(word: string): string[] {
    const { synonyms } = this.index.definition;
    const groups = synonyms.get(word);
    const { isVerbatim, expander } = this.options;
    if (groups === undefined || isVerbatim || !['DEFAULT', 'SYNONYM'].includes(expander)) return [];
    this.synonymGroups ??= synonyms.byGroup();
    const all = new Set([...groups].flatMap((group) => this.synonymGroups!.get(group)!));
    all.delete(word);
    return [...all];
  }

  private wordsIn(text: string): Pattern[] {
    const words: Pattern[] = [];
    for (const { word } of wordsOf(text, this.language))
      if (!this.isStopWord(word)) words.push(this.counted({ kind: 'word', text: word }));
    return words;
  }

  private phrase(text: string): Part {
    if (text === '') return this.emptyText();
    const children = this.wordsIn(text).map((word) => ({ ...word, isExact: true }));
    return children.length > 1 ? { kind: 'phrase', children } : children[0];
  }

  /** The empty string. Without INDEXEMPTY it is an error only if the query names the fields. */
  private emptyText(): Node {
    const canMatch = this.index.fields.some(
      (field) => field instanceof TextField && field.spec.options.has('INDEXEMPTY'),
    );
    return canMatch || this.enclosingFields
      ? { kind: 'word', text: '', isExact: true }
      : { kind: 'none' };
  }

  /** `@name`. The `@` is optional, and without it the name may be quoted, as in `@a|"b c":`. */
  private fieldName(): FieldName {
    this.peek();
    const { at } = this;
    const name = this.take('@') ? undefined : this.quoted();
    const field = this.index.field(name ?? unescaped(this.need(WORD)));
    if (field === undefined && !this.isDialect1) throw this.error('Unknown field', at);
    return { field, at };
  }

  /** A field of the wrong type is an error, except in dialect 1, where it matches nothing. */
  private wrongType(type: string, { at }: FieldName): Node {
    if (this.isDialect1) return { kind: 'none' };
    throw this.error(`Expected a ${type} field`, at);
  }

  /** Everything that starts with `@`. Only text can be searched in several fields at once. */
  private fieldClause(): Part {
    const names = this.alternatives(() => this.fieldName());
    const [named] = names;
    const operator = this.isDialect1 || names.length > 1 ? undefined : this.match(/[=!]=|[<>]=?/y);
    if (operator !== undefined) return this.comparison(named, operator);
    this.expect(':');
    if (names.length === 1 && this.take('{')) return this.tags(named);
    if (names.length === 1 && this.take('[')) return this.bracketClause(named);
    return this.textClause(names);
  }

  private textClause(names: FieldName[]): Part {
    const outer = this.enclosingFields;
    this.enclosingFields = names.map(({ field }) => field);
    // No term can be in both of two different fields.
    if (!this.isDialect1 && outer && !outer.some((field) => this.enclosingFields!.includes(field)))
      throw this.error(undefined, names[0].at);
    const parts = [this.unary()];
    // In dialect 1, `@f:a|b` looks for both words in the field, unless `b` names a field itself.
    while (this.isDialect1 && this.match(/\|(?! *[-~(]*@)/y)) parts.push(this.unary());
    this.enclosingFields = outer;
    const child = joined('or', parts);
    const wrong = names.find(({ field }) => !(field instanceof TextField));
    const fields = names.map(({ field }) => field).filter((field) => field instanceof TextField);
    // Dialect 1 searches the other fields of the list.
    if (wrong && !(this.isDialect1 && fields.length > 0)) return this.wrongType('TEXT', wrong);
    return child && { kind: 'in', fields, child };
  }

  private tags(named: FieldName): Node {
    const { field } = named;
    const children = this.alternatives(() => {
      const isParameter = this.peek() === '$';
      const tag = this.tag();
      // Unlike `""`, an empty parameter is no error in a field without INDEXEMPTY.
      return isParameter && tag.text === '' && !field?.spec.options.has('INDEXEMPTY') ? [] : [tag];
    }).flat();
    this.expect('}');
    if (!(field instanceof TagField)) return this.wrongType('TAG', named);
    for (const child of children) child.text = field.normal(child.text);
    return children.length > 0 ? { kind: 'tags', field, children } : { kind: 'none' };
  }

  /**
   * One value in brackets or attributes, with its parameter substituted. `(` and a sign may come before a
   * parameter, as in `(-$min`.
   * @param isNumber whether a parameter must hold a number
   */
  private argument(isNumber = false): string {
    const quoted = isNumber ? undefined : this.quoted();
    if (quoted !== undefined) return this.counted(quoted);
    const signs = isNumber ? this.signs() : '';
    if (this.isDialect1 && this.peek() === '$') throw this.error();
    const pattern = this.isDialect1 ? DIALECT_1_ARGUMENT : ARGUMENT;
    const token = (isNumber && this.match(ATTACHED_NUMBER)) || this.need(pattern);
    const raw = signs + this.counted(token).replaceAll(' ', '');
    this.take(',');
    if (this.isDialect1) return raw.replace(/^\.\.?/, '');
    const [, open, sign, name] = /^(\(?)([-+]?)\$(.*)$/s.exec(raw) ?? [];
    if (name === undefined) return unescaped(raw);
    const value = this.param(name);
    if (isNumber && Number.isNaN(numberOf(value.replace(/^\(/, ''))))
      throw new ReplyError(`Invalid numeric value (${value}) for parameter \`${name}\``);
    return open + (sign === '-' ? -numberOf(value) : value);
  }

  /** @returns at most one `(`, and then at most one sign */
  private signs(): string {
    const all = this.match(SIGNS) ?? '';
    if (!this.isDialect1 && all.lastIndexOf('(') > 0) throw this.error();
    const isNegative = all.split('-').length % 2 === 0;
    return (all.includes('(') ? '(' : '') + (isNegative ? '-' : all.includes('+') ? '+' : '');
  }

  private comparison(named: FieldName, operator: string): Node {
    // `<` and `>` are exclusive bounds.
    const value = (operator.length === 1 ? '(' : '') + this.argument(true);
    const child = this.range(
      named,
      operator[0] === '<' ? '-inf' : value,
      operator[0] === '>' ? 'inf' : value,
    );
    return operator === '!=' ? { kind: 'not', child } : child;
  }

  private range(named: FieldName, min: string, max = min): Node {
    const { field } = named;
    if (!(field instanceof NumericField)) return this.wrongType('NUMERIC', named);
    return { kind: 'range', field, min: boundOf(min), max: boundOf(max) };
  }

  /** The arguments after `@field:[` select the kind of clause, by their keyword or their number. */
  private bracketClause(named: FieldName): Node {
    const { field } = named;
    // The fourth argument of a circle is its unit.
    const numericArguments = field instanceof NumericField || field instanceof GeoField ? 3 : 0;
    const args: string[] = [];
    do args.push(this.argument(args.length < numericArguments));
    while (!this.take(']'));
    const first = args[0].toUpperCase();
    if (first === 'VECTOR_RANGE' && args.length === 3 && !this.isDialect1) {
      if (!(field instanceof VectorField)) return this.wrongType('VECTOR', named);
      const radius = numberOf(args[1]);
      if (!(radius >= 0))
        throw new ReplyError('Error parsing vector similarity query: invalid radius');
      return { kind: 'near', clause: vectorClause(field, args[2]), radius };
    }
    if (first in RELATIONS && args.length === 2) {
      if (!(field instanceof ShapeField)) return this.wrongType('GEOSHAPE', named);
      return { kind: 'shape', field, relation: first, shape: parseShape(args[1]) };
    }
    if (args.length === 4)
      return field instanceof GeoField ? circleOf(field, args) : this.wrongType('GEO', named);
    // `[5]` means `[5 5]`, from dialect 2 on.
    if (args.length > 2 || (args.length === 1 && (this.isDialect1 || first[0] === '(')))
      throw this.error();
    return this.range(named, args[0], args[1]);
  }

  private missing(): Node {
    const { field, at } = this.fieldName();
    this.expect(')');
    if (field?.spec.options.has('INDEXMISSING')) return { kind: 'missing', field };
    throw this.error("'ismissing' requires defining the field with 'INDEXMISSING'", at);
  }

  private knn(): Query['knn'] {
    this.expect('[');
    if (!this.match(/KNN\b/iy))
      throw this.error('Syntax error: Expecting Vector Similarity command');
    const k = numberOf(this.argument(true));
    if (!Number.isSafeInteger(k) || k < 0) throw this.error();
    const { field, at } = this.fieldName();
    if (!(field instanceof VectorField)) throw this.error('Expected a VECTOR field', at);
    this.expect('$');
    const clause = vectorClause(field, this.param(this.need(WORD)));
    while (!this.take(']')) setVectorOption(clause, this.need(WORD), this.argument());
    this.attributes((name, value) => setVectorOption(clause, name, value));
    clause.name ??= `__${field.spec.name}_score`;
    return { clause, k };
  }

  /** @returns whether there is a list of attributes */
  private attributes(set: (name: string, value: string) => void): boolean {
    if (this.match(/=>\s*\{/y) === undefined) return false;
    while (!this.take('}')) {
      this.expect('$');
      const name = this.need(WORD).toLowerCase();
      this.expect(':');
      const value = this.argument();
      if (value === '') throw invalidAttribute(name, value);
      set(name, value);
      this.match(/[;\s]+/y);
    }
    return true;
  }

  private setAttribute(node: Node, name: string, value: string): void {
    if (name === 'weight' || name === 'slop') {
      node[name] = numberOf(value);
      if (!(node[name] >= (name === 'slop' ? -1 : 0))) throw invalidAttribute(name, value);
    } else if (name === 'inorder' || name === 'phonetic') {
      if (!/^(true|false|0|1)$/i.test(value)) throw invalidAttribute(name, value);
      node[name === 'inorder' ? 'inOrder' : name] = /^[t1]/i.test(value);
    } else if (node.kind === 'near') setVectorOption(node.clause, name, value);
    else throw new ReplyError(`Invalid attribute ${name}`);
  }
}
