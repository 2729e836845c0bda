/**
 * The query language, parsed by recursive descent into the tree of tree.ts. From dialect 2 on:
 *
 *     query   = or [ "=>" "[" "KNN" k @field $param option* "]" [attributes] ]
 *     or      = and { "|" and }
 *     and     = unary { unary }
 *     unary   = ("-" | "~") unary | atom [attributes]
 *     atom    = "(" or ")" | "*" | word | prefix* | *suffix | %fuzzy% | w'glob' | "a phrase"
 *             | @field { "|" @field } ":" unary          text in these fields
 *             | @field ":" "{" tag { "|" tag } "}"
 *             | @field ":" "[" range, circle, shape or VECTOR_RANGE "]"
 *             | @field ("==" | "!=" | "<" | "<=" | ">" | ">=") number
 *             | "ismissing(" @field ")"
 *     attributes = "=>" "{" { $name ":" value [";"] } "}"
 *
 * Dialect 1 has other precedences: a run of plain words binds tightest, then `|`, then the implicit
 * AND. It has no parameters or KNN, and an unknown field matches nothing instead of failing.
 *
 * A part that consists only of stop words parses as `undefined` and is dropped.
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
import { checkLimit } from '../limits.js';
import { QUOTED, QueryScanner, WORD } from '../scanner.js';
import { parseShape, RELATIONS } from '../shapes.js';
import { folded, unescaped, wordsOf } from '../text/words.js';
import { numberOf } from '../value.js';
import { boundOf, circleOf, setVectorOption, vectorClause } from './clauses.js';
import type { Node, Pattern, Query, QueryOptions } from './tree.js';

/** Punctuation that is ignored between words. */
const NOISE = /(?:[\t-\r ,.!#&+/<>?^`]|=(?!>)|(?<=[\w\x80-\xff])'|'(?![^']*'))+/y;
const OLD_NOISE = /(?:[\t-\r ,.!#&+/<>?^`'$]|=(?!>))+/y;
const AFFIXED = /\*?\$?(?:[\w\x80-\xff]|\\.)+\*?/sy;
const TAG_PART = /(?:[^\t-\r \\|{}]|\\.)+/sy;
const WILDCARD = /w'(?:[^'\\]|\\.)*'/sy;
const ARGUMENT = /\(? *[^\t-\r ,;()[\]{}|]+/y;

type Maybe = Node | undefined;
type Named = { field: Field | undefined; at: number };

export function parseQuery(text: string, index: SearchIndex, options: QueryOptions): Query {
  return new Parser(text, index, options).query();
}

function joined(kind: 'and' | 'or', parts: Maybe[]): Maybe {
  const children = parts.filter((part) => part !== undefined);
  return children.length > 1 ? { kind, children } : children[0];
}

class Parser extends QueryScanner {
  private readonly isOld: boolean;
  private parts = 0;

  constructor(
    text: string,
    private readonly index: SearchIndex,
    private readonly options: QueryOptions,
  ) {
    super(text, options.params);
    this.isOld = options.dialect === 1;
  }

  query(): Query {
    const root = (this.hasMore() && this.expression()) || { kind: 'none' };
    const knn = !this.isOld && this.at > 0 && this.take('=>') ? this.knn() : undefined;
    if (this.peek() !== '') throw this.error();
    return { root, knn };
  }

  private hasMore(): boolean {
    this.match(this.isOld ? OLD_NOISE : NOISE);
    return !['', ')', '|', '='].includes(this.peek());
  }

  private expression(): Maybe {
    const unary = () => this.unary();
    return this.isOld ? this.all(() => this.any(unary)) : this.any(() => this.all(unary));
  }

  private all(part: () => Maybe): Maybe {
    const parts = [part()];
    while (this.hasMore()) parts.push(part());
    return joined('and', parts);
  }

  private any(part: () => Maybe): Maybe {
    return joined('or', this.choices(part));
  }

  private choices<T>(part: () => T): T[] {
    const parts = [part()];
    while (this.take('|')) parts.push(this.counted(part()));
    return parts;
  }

  private counted<T>(part: T): T {
    checkLimit('parts in a query', ++this.parts);
    return part;
  }

  private unary(): Maybe {
    return this.nested(() => {
      if (!this.hasMore()) throw this.error();
      const sign = this.match(/[-~]/y);
      if (sign !== undefined) {
        const child = this.counted(this.unary());
        return child && { kind: sign === '-' ? 'not' : 'optional', child };
      }
      const node = this.counted(this.atom());
      this.attributes((name, value) => node && this.setAttribute(node, name, value));
      return node;
    });
  }

  private atom(): Maybe {
    if (this.take('(')) {
      const node = this.expression();
      this.expect(')');
      return node;
    }
    if (this.peek() === '@') return this.clause();
    if (!this.isOld && this.match(/ismissing *\(/iy)) return this.missing();
    const quoted = this.match(QUOTED);
    if (quoted !== undefined) return this.phrase(quoted.slice(1, -1));
    const marks = this.match(/%{1,3}/y);
    if (marks !== undefined) {
      const text = folded(this.literal(this.need(AFFIXED)));
      this.expect(marks);
      return { kind: 'fuzzy', text, edits: marks.length };
    }
    if (this.sees(AFFIXED) === undefined && this.take('*')) return { kind: 'all' };
    const words = [this.word()];
    while (this.isOld && this.hasMore() && this.sees(WORD)) words.push(this.counted(this.word()));
    return joined('and', words);
  }

  private isStopWord(word: string): boolean {
    return !this.options.keepsStopWords && this.index.stopWords.has(word);
  }

  private word(): Maybe {
    const node = this.wildcard() ?? this.affixed(this.need(AFFIXED));
    node.text = folded(node.text);
    return node.kind === 'word' && this.isStopWord(node.text) ? undefined : node;
  }

  private phrase(text: string): Maybe {
    if (text === '') return { kind: 'word', text, isExact: true };
    const children: Node[] = [];
    for (const { word } of wordsOf(text)) {
      if (!this.isStopWord(word))
        children.push(this.counted({ kind: 'word', text: word, isExact: true }));
    }
    return children.length > 1 ? { kind: 'phrase', children } : children[0];
  }

  private literal(raw: string): string {
    return raw[0] === '$' && !this.isOld ? this.param(raw.slice(1)) : unescaped(raw);
  }

  private wildcard(): Pattern | undefined {
    const raw = this.match(WILDCARD)?.slice(2, -1);
    if (raw === undefined) return undefined;
    const text = raw[0] === '$' ? this.literal(raw) : raw;
    return {
      kind: 'glob',
      text: text.replace(/\\.|\[/gs, (part) => (part === '[' ? '\\[' : part)),
    };
  }

  /** A word, with an optional `*` before it, after it, or both. */
  private affixed(raw: string): Pattern {
    const before = raw[0] === '*' ? '*' : '';
    const after = raw.replace(/\\./gs, '_').endsWith('*') ? '*' : '';
    const text = this.literal(raw.slice(before.length, raw.length - after.length));
    if (before + after === '') return { kind: 'word', text };
    // A prefix shorter than `search-min-prefix` becomes the empty pattern, which matches nothing.
    if (text.length < this.options.minPrefix) return { kind: 'glob', text: '' };
    return { kind: 'glob', text: before + text.replace(/[*?[\\]/g, '\\$&') + after };
  }

  private tag(): Pattern {
    const wildcard = this.wildcard();
    if (wildcard !== undefined) return wildcard;
    const quoted = this.match(QUOTED)?.slice(1, -1);
    if (quoted !== undefined)
      return this.take('*')
        ? this.affixed(`${quoted}*`)
        : { kind: 'word', text: unescaped(quoted) };
    let raw = this.need(TAG_PART);
    while (this.sees(TAG_PART)) raw += ` ${this.counted(this.need(TAG_PART))}`;
    return this.affixed(raw);
  }

  private fieldName(): Named {
    this.peek();
    const { at } = this;
    this.take('@');
    const field = this.index.field(unescaped(this.need(WORD)));
    if (field === undefined && !this.isOld) throw this.error('Unknown field', at);
    return { field, at };
  }

  /** A field of the wrong type is an error, except in dialect 1, where it matches nothing. */
  private wrongType(type: string, { at }: Named): Node {
    if (this.isOld) return { kind: 'none' };
    throw this.error(`Expected a ${type} field`, at);
  }

  private clause(): Maybe {
    const names = this.choices(() => this.fieldName());
    const [named] = names;
    const operator = this.isOld ? undefined : this.match(/[=!]=|[<>]=?/y);
    if (operator !== undefined) return this.comparison(named, operator);
    this.expect(':');
    if (names.length === 1 && this.take('{')) return this.tags(named);
    if (names.length === 1 && this.take('[')) return this.bracket(named);
    const parts = [this.unary()];
    while (this.isOld && this.match(/\|(?! *[-~(]*@)/y)) parts.push(this.unary());
    const child = joined('or', parts);
    const wrong = names.find(({ field }) => !(field instanceof TextField));
    if (wrong !== undefined) return this.wrongType('TEXT', wrong);
    return child && { kind: 'in', fields: names.map(({ field }) => field!), child };
  }

  private tags(named: Named): Node {
    const children = this.choices(() => this.tag());
    this.expect('}');
    const { field } = named;
    if (!(field instanceof TagField)) return this.wrongType('TAG', named);
    for (const child of children) child.text = field.normal(child.text);
    return { kind: 'tags', field, children };
  }

  private argument(): string {
    const raw = this.counted(this.need(ARGUMENT)).replaceAll(' ', '');
    this.take(',');
    if (this.isOld) return raw.replace(/^\./, '');
    const [, open, sign, name] = /^(\(?)([-+]?)\$(.*)$/s.exec(raw) ?? [];
    if (name === undefined) return unescaped(raw);
    return open + (sign === '-' ? -numberOf(this.param(name)) : this.param(name));
  }

  private comparison(named: Named, operator: string): Node {
    const value = (operator.length === 1 ? '(' : '') + this.argument();
    const child = this.range(
      named,
      operator[0] === '<' ? '-inf' : value,
      operator[0] === '>' ? 'inf' : value,
    );
    return operator === '!=' ? { kind: 'not', child } : child;
  }

  private range(named: Named, min: string, max = min): Node {
    const { field } = named;
    if (!(field instanceof NumericField)) return this.wrongType('NUMERIC', named);
    return { kind: 'range', field, min: boundOf(min), max: boundOf(max) };
  }

  private bracket(named: Named): Node {
    const { field } = named;
    const words = [this.argument()];
    while (!this.take(']')) words.push(this.argument());
    const first = words[0].toUpperCase();
    if (first === 'VECTOR_RANGE' && words.length === 3 && !this.isOld) {
      if (!(field instanceof VectorField)) return this.wrongType('VECTOR', named);
      const radius = numberOf(words[1]);
      if (!(radius >= 0))
        throw new ReplyError('Error parsing vector similarity query: invalid radius');
      return { kind: 'near', clause: vectorClause(field, words[2]), radius };
    }
    if (first in RELATIONS && words.length === 2) {
      if (!(field instanceof ShapeField)) return this.wrongType('GEOSHAPE', named);
      return { kind: 'shape', field, relation: first, shape: parseShape(words[1]) };
    }
    if (words.length === 4)
      return field instanceof GeoField ? circleOf(field, words) : this.wrongType('GEO', named);
    if (words.length > 2) throw this.error();
    return this.range(named, words[0], words[1]);
  }

  private missing(): Node {
    const field = this.fieldName().field!;
    this.expect(')');
    if (field.spec.options.has('INDEXMISSING')) return { kind: 'missing', field };
    throw new ReplyError(
      `'ismissing' requires field '${field.spec.name}' to be defined with 'INDEXMISSING'`,
    );
  }

  private knn(): Query['knn'] {
    this.expect('[');
    this.need(/KNN\b/iy);
    const k = numberOf(this.argument());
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

  private attributes(set: (name: string, value: string) => void): void {
    if (this.match(/=>\s*\{/y) === undefined) return;
    while (!this.take('}')) {
      this.expect('$');
      const name = this.need(WORD).toLowerCase();
      this.expect(':');
      set(name, this.argument());
      this.take(';');
    }
  }

  private setAttribute(node: Node, name: string, value: string): void {
    const invalid = new ReplyError(`Invalid value (${value}) for \`${name}\``);
    if (name === 'weight' || name === 'slop') {
      node[name] = numberOf(value);
      if (!(node[name] >= (name === 'slop' ? -1 : 0))) throw invalid;
    } else if (name === 'inorder' || name === 'phonetic') {
      if (!/^(true|false|0|1)$/i.test(value)) throw invalid;
      node[name === 'inorder' ? 'inOrder' : name] = /^[t1]/i.test(value);
    } else if (node.kind === 'near') setVectorOption(node.clause, name, value);
    else throw new ReplyError(`Invalid attribute ${name}`);
  }
}
