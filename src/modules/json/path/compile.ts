/**
 * Parses JSONPath (`$.a`) and legacy paths (`.a`) by recursive descent. Operators, from the lowest
 * precedence to the highest:
 *
 *     ||     &&     !     == < =~ in …     + -     * / %     sign     .function() ~
 *
 * The first four are allowed only in filters. A legacy path is rewritten to begin with `$`, and
 * then parsed alike.
 */

import { Scanner } from '../../../text/scanner.js';
import { ARRAY, OBJECT } from '../value/item.js';
import { Json } from '../value/json.js';
import { Budget, JsonError } from '../value/limits.js';
import { JsonParser } from '../value/parse.js';
import { detach, Rewriter } from '../value/rewriter.js';
import { jsonString } from '../value/scalars.js';
import { functionNamed } from './functions.js';
import { ARITHMETIC, RELATIONS, SIGNS } from './operators.js';
import type { Expression, JsonPath, Key, Operation, Query, Selector } from './tree.js';

export const MAX_PATH_LENGTH = 16 * 1024;
const MAX_NESTING = 128;
/** The limit on selectors, strings, values, operators and functions together. */
const MAX_TERMS = 1024;

const IS_JSONPATH = /^(?:[-+] *)?(?:\$(?:$|[.[~])|\(|[A-Za-z]\w* *\()/;
const NAME = /[\w`+#%$^/:-]+/y;
const STRING = /"(?:[^"\\]|\\["\\])*"|'(?:[^'\\]|\\['\\])*'/y;
const INDEX = /-?(?:[1-9]\d*|0)/y;
const STEP = /[1-9]\d*/y;
const SCALAR = /-?(?:[1-9]\d*|0)(?:\.\d+)?(?:[eE][-+]?\d+)?|true|false|null/y;
const FUNCTION = /[A-Za-z]\w*(?= *\()/y;
const METHOD = /\. *[A-Za-z]\w* *\(/y;
const RELATION = /[<>=!]=|=~|[<>]|(?:n?in|subsetof|anyof|noneof|sizeof|size|empty)\b/y;
const ADDITION = /[-+]/y;
const MULTIPLICATION = /[*/%]/y;
/**
 * After `@` or `$`, the first name or `*` needs no dot. This pattern keeps an operator from being
 * read as one.
 */
const OPERATOR = /(?<= )[-+*/%] /y;
const ALL: Selector = { kind: 'children', filter: undefined };

/** @throws JsonError */
export function compileJsonPath(text: string): JsonPath {
  if (text.length > MAX_PATH_LENGTH) throw beyond(`${MAX_PATH_LENGTH} characters`);
  const isLegacy = !IS_JSONPATH.test(text);
  let full = text;
  if (isLegacy) full = text === '.' ? '$' : `${text.startsWith('.') ? '$' : '$.'}${text}`;
  const expression = new PathParser(full).parse();
  const query = expression.kind === 'query' && expression.from === '$' ? expression : undefined;
  const isComputed = query === undefined;
  const keys = query?.keys;
  return {
    expression,
    isLegacy: isLegacy && !isComputed,
    isComputed,
    isSingle: keys !== undefined,
    keys,
  };
}

function beyond(limit: string): JsonError {
  return new JsonError(`ERR the path exceeds the limit of ${limit}`);
}

class PathParser extends Scanner {
  private nesting = 0;
  private filters = 0;
  private terms = 0;

  parse(): Expression {
    const expression = this.sum();
    if (this.peek() !== '') throw this.expected("'.', '[', an operator, the end");
    return expression;
  }

  private condition(): Expression {
    return this.joined('or', '||', () => this.joined('and', '&&', () => this.test()));
  }

  private joined(kind: 'and' | 'or', sign: string, read: () => Expression): Expression {
    const operands = this.list(read, sign);
    return operands.length === 1 ? operands[0]! : { kind, operands };
  }

  private test(): Expression {
    if (this.take('!')) return { kind: 'not', operands: [this.nested('', () => this.test())] };
    const left = this.sum();
    const relation = this.match(RELATION);
    return relation === undefined ? left : this.call(RELATIONS[relation]!, [left, this.sum()]);
  }

  private sum(): Expression {
    return this.chain(ADDITION, () => this.chain(MULTIPLICATION, () => this.signed()));
  }

  private chain(signs: RegExp, read: () => Expression): Expression {
    let left = read();
    for (let sign = this.match(signs); sign; sign = this.match(signs))
      left = this.call(ARITHMETIC[sign]!, [left, read()]);
    return left;
  }

  private signed(): Expression {
    const sign = this.sees(SCALAR) ? undefined : this.match(ADDITION);
    return sign === undefined ? this.operand() : this.call(SIGNS[sign]!, [this.operand()]);
  }

  private operand(): Expression {
    if (this.take('('))
      return this.nested(')', () => (this.filters > 0 ? this.condition() : this.sum()));
    let operand = this.term();
    if (this.take('~')) return this.call(functionNamed('keys', 1), [operand]);
    while (this.sees(METHOD) && this.take('.')) operand = this.functionCall([operand]);
    return operand;
  }

  private term(): Expression {
    if (this.take('$')) return this.query('$');
    if (this.take('@')) return this.query('@');
    return this.sees(FUNCTION)
      ? this.functionCall([])
      : { kind: 'literal', values: [this.literal()] };
  }

  private functionCall(operands: Expression[]): Expression {
    const name = this.match(FUNCTION)!;
    this.need('(');
    if (!this.take(')')) operands.push(...this.nested(')', () => this.list(() => this.sum())));
    return this.call(functionNamed(name, operands.length), operands);
  }

  private call(operation: Operation, operands: Expression[]): Expression {
    this.countTerm();
    return { kind: 'call', operation, operands };
  }

  private countTerm(): void {
    if (++this.terms > MAX_TERMS) throw beyond(`${MAX_TERMS} terms`);
  }

  private literal(): Json {
    if (this.sees(STRING)) return this.string();
    this.countTerm();
    if (this.take('[')) return this.container(ARRAY, ']');
    if (this.take('{')) return this.container(OBJECT, '}');
    return detach(
      new JsonParser(Buffer.from(this.word(SCALAR, "'$', '@', a value, a function"))).parse(),
    );
  }

  private container(type: number, closer: string): Json {
    const out = new Rewriter(Json.empty(type), new Budget());
    const child = () => {
      const name = type === OBJECT ? this.string() : undefined;
      if (name !== undefined) this.need(':');
      out.add(this.literal(), name);
    };
    if (!this.take(closer)) this.nested(closer, () => this.list(child));
    return out.finish();
  }

  private string(): Json {
    this.countTerm();
    return jsonString(this.word(STRING, 'a string').slice(1, -1).replace(/\\(.)/g, '$1'));
  }

  private query(from: Query['from']): Query {
    this.countTerm();
    const selectors: Selector[] = [];
    if (
      (this.sees(NAME) || this.text[this.at] === '*') &&
      !this.sees(RELATION) &&
      !this.sees(OPERATOR)
    )
      selectors.push(this.selector());
    while (!this.sees(METHOD)) {
      if (this.take('..')) selectors.push({ kind: 'descend' });
      else if (!this.take('.') && this.text[this.at] !== '[') break;
      selectors.push(this.selector());
    }
    const keys: Key[] = [];
    for (const one of selectors)
      if (one.kind === 'keys' && one.keys.length === 1) keys.push(one.keys[0]!);
    return {
      kind: 'query',
      from,
      selectors,
      keys: keys.length === selectors.length ? keys : undefined,
    };
  }

  private selector(): Selector {
    this.countTerm();
    if (this.take('[')) return this.nested(']', () => this.inBrackets());
    if (this.take('*')) return ALL;
    return { kind: 'keys', keys: [jsonString(this.word(NAME, "a name, '*', '['"))] };
  }

  private inBrackets(): Selector {
    if (this.take('*')) return ALL;
    if (this.take('?')) {
      this.filters++;
      const filter = this.condition();
      this.filters--;
      return { kind: 'children', filter };
    }
    if (this.sees(STRING)) return { kind: 'keys', keys: this.list(() => this.string()) };
    if (this.take(':')) return this.slice(0);
    const keys = this.list(() => Number(this.word(INDEX, "an index, a string, ':', '*', '?'")));
    return keys.length === 1 && this.take(':') ? this.slice(keys[0]!) : { kind: 'keys', keys };
  }

  private slice(start: number): Selector {
    const end = Number(this.match(INDEX) ?? Number.POSITIVE_INFINITY);
    return { kind: 'slice', start, end, step: this.take(':') ? Number(this.match(STEP) ?? 1) : 1 };
  }

  private list<T>(read: () => T, separator = ','): T[] {
    const all = [read()];
    while (this.take(separator)) all.push(read());
    return all;
  }

  private nested<T>(closer: string, read: () => T): T {
    if (++this.nesting > MAX_NESTING) throw beyond(`${MAX_NESTING} for its nesting depth`);
    const inner = read();
    this.need(closer);
    this.nesting--;
    return inner;
  }

  protected isBlank(code: number): boolean {
    return code === 32;
  }

  private need(sign: string): void {
    if (!this.take(sign)) throw this.expected(`'${sign}'`);
  }

  private word(pattern: RegExp, wanted: string): string {
    const word = this.match(pattern);
    if (word === undefined) throw this.expected(wanted);
    return word;
  }

  private expected(wanted: string): JsonError {
    return new JsonError(
      `Error occurred on position ${this.at}, expected one of the following: ${wanted}`,
    );
  }
}
