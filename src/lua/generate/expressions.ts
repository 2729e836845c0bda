/**
 * Code generation for expressions (the counterpart of PUC Lua's lcode.c).
 *
 * The output is three-address code: each operation becomes a JavaScript statement that stores its
 * value in a temporary. Generating an expression returns the name of that temporary, or something
 * equally simple, such as a local or a literal.
 *
 *     a + f(b) * 2       $1 = the call of f
 *                        if (typeof $1 === 'number') $2 = $1 * 2; else $2 = ...
 *                        if (typeof L1 === 'number' && typeof $2 === 'number') $3 = L1 + $2; else ...
 *
 * An operation has an inline fast path, a slow path in operators.ts, and a metamethod path in
 * metamethods.ts, where a plain form bails out instead.
 *
 * Names in generated code:
 *
 *     L1, L2 …     Lua locals and upvalues        $1, $2 …   temporaries
 *     $r           the results of the last call   $V         the varargs
 *     $rt          the interpreter (lua.ts)       $E         the environment cell
 *     $S[0]        a site (site.ts)               $C0, $R0   an inline cache, a record
 *     $G1          a lifted generator             $K2, $M3   a reused closure, its factory
 *     $B, $P, $N   BAIL, PAUSE, NO_VALUES         $A         the attempt (attempt.ts)
 *
 * HELPERS in compile.ts has the others.
 *
 * Evaluation order is observable: PUC Lua reads a function's own locals only when it applies the
 * operator, but every other operand as soon as it reaches it.
 */
import { FULL, LEAVE, MAX_PLAIN_ARGUMENTS } from '../call.js';
import type {
  Binary,
  Call,
  Expression,
  FunctionNode,
  Index,
  TableNode,
  Unary,
} from '../syntax/tree.js';
import { isLoaded, isMulti, isSharedLocal } from '../syntax/tree.js';
import { ITEMS_PER_FLUSH, recordKeys, tableLayout } from './constructors.js';
import { describeCall, title } from './names.js';
import { isConstant, isNumber, keepsNumber } from './numbers.js';
import { number, type Output, text } from './output.js';
import type { PlainForm } from './plain-forms.js';

const JS_OPERATOR: Record<string, string> = { '+': '+', '-': '-', '*': '*', '/': '/' };
const COMPARISONS = new Set(['==', '~=', '<', '<=', '>', '>=']);
/** The operators in the order of ARITHMETIC in operators.ts. */
const ARITHMETIC = '+-*/%^';
/** The generated lines between two budget checks in straight-line code, and their cost in steps. */
const CHECKPOINT_LINES = 100;
const CHECKPOINT_STEPS = 20;
/** The most values of a list that get a temporary each. */
const MAX_LISTED = 50;

/** Options of code generation for a chunk. */
export interface ChunkOptions {
  /** Whether each function has its own environment cell and pushes a frame: see frames.ts. */
  readonly isFramed: boolean;
  /** Whether the chunk is an EVAL script, of whose runs no value remains. */
  readonly isScript: boolean;
  /** Whether to emit direct code (attempt.ts). Such a chunk is a script, and neither framed nor traced. */
  readonly isDirect: boolean;
  /** Whether to emit debugger hooks: see debug/tracer.ts. */
  readonly isTraced: boolean;
}

/** An operation that can be chained without limit, as in `a.b(c).d + e < f`. */
type Link = Index | Call | Binary;

/** The evaluated first operand of a link. */
interface Head {
  readonly value: string;
  readonly isNumber: boolean;
}

export abstract class ExpressionWriter {
  private temps = 0;
  maxTemps = 0;

  constructor(
    protected readonly out: Output,
    protected readonly node: FunctionNode,
    /** Undefined when generating a generator or direct code. */
    protected readonly plain: PlainForm | undefined,
    protected readonly options: ChunkOptions,
  ) {}

  /** Emits a closure and assigns it to `target`. */
  protected abstract closure(node: FunctionNode, target: string): void;

  protected get isGenerator(): boolean {
    return this.plain === undefined && !this.options.isDirect;
  }

  /** The code that runs a generator of the runtime, and has its result. */
  protected finish(steps: string): string {
    return this.options.isDirect ? `$A.complete(${steps})` : `yield* ${steps}`;
  }

  // --- temporaries
  // ---------------------------------------------------------------------------------

  protected temp(): string {
    this.temps++;
    if (this.temps > this.maxTemps) this.maxTemps = this.temps;
    return `$${this.temps}`;
  }

  /** Runs `write`, then frees the temporaries that it allocated. */
  protected scoped(write: () => void): void {
    const before = this.temps;
    write();
    this.temps = before;
  }

  /**
   * Lets a script pause within a sequence of any length, such as the statements of a block.
   * @returns a function to call before each element, which emits a budget check when one is due
   */
  protected checkpoints(): () => void {
    const { out } = this;
    let checkedAt = out.lineCount;
    return () => {
      if (!this.isGenerator || out.lineCount - checkedAt < CHECKPOINT_LINES) return;
      const site = out.sites.length - 1;
      out.line(`if ($rt.spendAt(${CHECKPOINT_STEPS}, $S[${site}])) yield $P;`, site);
      checkedAt = out.lineCount;
    };
  }

  /**
   * Emits the metamethod path: if `test` holds, `meta` runs, or a plain form bails out.
   * @param result receives the value of `meta`
   */
  protected otherwise(test: string, meta: string, site: number, result = '$r'): void {
    const then = this.plain === undefined ? `${result} = ${this.finish(meta)}` : 'return $B';
    this.out.line(`if (${test}) ${then};`, site);
  }

  // --- values --------------------------------------------------------------------------------------

  /** Emits an expression. Returns a name or literal that holds its value until it is used. */
  operand(e: Expression): string {
    return this.value(e, undefined);
  }

  /** Like `operand`, where PUC Lua copies a variable at once: arguments and constructor items. */
  copy(e: Expression): string {
    this.load(e);
    const value = this.operand(e);
    if (!isSharedLocal(e)) return value;
    const target = this.temp();
    this.out.line(`${target} = ${value};`);
    return target;
  }

  /** Emits the line hook for a value that needs no code here but an instruction in PUC Lua. */
  private load(e: Expression): void {
    if (isLoaded(e) && e.line !== 0) this.out.onLine?.(e.line);
  }

  /** Evaluates an expression into `target`, which no expression may observe in the meantime. */
  into(target: string, e: Expression): void {
    this.load(e);
    const value = this.value(e, target);
    if (value !== target) this.out.line(`${target} = ${value};`);
  }

  /** @param target the preferred variable, if the value needs to be stored at all */
  private value(e: Expression, target: string | undefined): string {
    switch (e.kind) {
      case 'nil':
        return 'undefined';
      case 'true':
      case 'false':
        return e.kind;
      case 'number':
        return number(e.value);
      case 'string':
        return text(e.value);
      case 'local':
        return `L${e.variable.id}`;
      case 'upvalue':
        return this.upvalue(e.variable.id, e.variable.isAssigned, target);
      case 'vararg':
        return this.assigned('$V[0]', target);
      case 'paren':
        return this.value(e.inner, target);
      case 'global':
        return this.global(e.name, e.line, target);
      case 'index':
      case 'call':
        return this.link(e, this.head(e), target);
      case 'function':
        return this.functionValue(e.node, target);
      case 'and':
      case 'or':
        return this.shortCircuit(e, target);
      case 'binary':
        return e.operator === '..' ? this.concat(e, target) : this.link(e, this.head(e), target);
      case 'unary':
        return this.unary(e, target);
      case 'table':
        return this.table(e, target);
    }
  }

  /** Emits the chain before a link. This is a loop, because the parser limits only nesting. */
  private head(e: Link): Head {
    const links: Link[] = [];
    let start = firstOperand(e);
    for (; isLink(start); start = firstOperand(start)) links.push(start);
    const value = (links.at(-1) ?? e).kind === 'call' ? this.copy(start) : this.operand(start);
    let head = { value, isNumber: isNumber(start) };
    if (links.length === 0) return head;
    const checkpoint = this.checkpoints();
    // All partial results share a temporary, because each `yield` saves every temporary.
    const partial = this.temp();
    const { temps } = this;
    for (const link of links.reverse()) {
      head = {
        value: this.link(link, head, partial),
        isNumber: head.isNumber && keepsNumber(link),
      };
      this.temps = temps;
      checkpoint();
    }
    return head;
  }

  private link(e: Link, head: Head, target: string | undefined): string {
    if (e.kind === 'index') return this.index(e, head.value, target);
    if (e.kind === 'call') {
      this.call(e, head);
      return this.assigned('Array.isArray($r) ? $r[0] : $r', target);
    }
    if (isComparison(e.operator)) return this.compare(e, head.value, target);
    return this.arithmetic(e, head, target);
  }

  private assigned(code: string, target: string | undefined): string {
    const variable = target ?? this.temp();
    this.out.line(`${variable} = ${code};`);
    return variable;
  }

  private upvalue(id: number, isAssigned: boolean, target: string | undefined): string {
    return isAssigned ? this.assigned(`L${id}`, target) : `L${id}`;
  }

  private functionValue(node: FunctionNode, target: string | undefined): string {
    const variable = target ?? this.temp();
    this.closure(node, variable);
    return variable;
  }

  private global(name: string, line: number, target: string | undefined): string {
    const variable = target ?? this.temp();
    const site = this.out.site(line);
    const cache = this.out.globalCache(name);
    const test = `(${variable} = $field($rt, $E.env, ${cache}, $S[${site}])) === $B`;
    this.otherwise(test, `$indexMeta($rt, $E.env, ${text(name)}, $S[${site}])`, site, variable);
    return variable;
  }

  private index(e: Index, object: string, target: string | undefined): string {
    const site = this.out.site(e.line, title(e.object));
    if (e.key.kind === 'string') return this.fieldOf(object, e.key.value, site, target);
    const key = this.operand(e.key);
    const variable = target ?? this.temp();
    // The target may alias an operand, which the metamethod path still needs.
    const result = variable === object || variable === key ? this.temp() : variable;
    const test = `(${result} = $index($rt, ${object}, ${key}, $S[${site}])) === $B`;
    this.otherwise(test, `$indexMeta($rt, ${object}, ${key}, $S[${site}])`, site, result);
    if (result !== variable) this.out.line(`${variable} = ${result};`);
    return variable;
  }

  private fieldOf(object: string, name: string, site: number, target: string | undefined): string {
    const variable = target ?? this.temp();
    const result = variable === object ? this.temp() : variable;
    const test = `(${result} = $field($rt, ${object}, ${this.out.cache(name)}, $S[${site}])) === $B`;
    this.otherwise(test, `$indexMeta($rt, ${object}, ${text(name)}, $S[${site}])`, site, result);
    if (result !== variable) this.out.line(`${variable} = ${result};`);
    return variable;
  }

  private shortCircuit(e: Expression & { kind: 'and' | 'or' }, target: string | undefined): string {
    // The target must not change until the whole expression has been evaluated.
    const result = this.temp();
    this.chain(
      e,
      (left) => this.into(result, left),
      () => {
        const test = isTrue(result);
        return e.kind === 'and' ? test : `!${test}`;
      },
    );
    return target === undefined ? result : this.assigned(result, target);
  }

  /** Emits `a or b or c` flat: each operand after the first runs only while `test` holds. */
  private chain(
    e: Expression & { kind: 'and' | 'or' },
    write: (part: Expression) => void,
    test: () => string,
  ): void {
    const parts: Expression[] = [];
    let left: Expression = e;
    while (left.kind === e.kind) {
      parts.push(left.right);
      left = left.left;
    }
    write(left);
    const label = `$b${this.out.unique()}`;
    this.out.line(`${label}: {`);
    const checkpoint = this.checkpoints();
    for (let i = parts.length - 1; i >= 0; i--) {
      checkpoint();
      this.out.line(`if (!(${test()})) break ${label};`);
      this.scoped(() => write(parts[i]));
    }
    this.out.line('}');
  }

  // --- conditions ----------------------------------------------------------------------------------

  /** Emits an expression as a JavaScript condition, which must be used immediately. */
  condition(e: Expression): string {
    switch (e.kind) {
      case 'nil':
      case 'false':
        return 'false';
      case 'true':
      case 'number':
      case 'string':
        return 'true';
      case 'paren':
        return this.condition(e.inner);
      case 'unary':
        if (e.operator === 'not') return `!(${this.condition(e.operand)})`;
        break;
      case 'binary':
        if (isComparison(e.operator)) return this.operand(e);
        break;
      case 'and':
      case 'or':
        return this.logic(e);
    }
    return isNumber(e) ? this.discard(e) : isTrue(this.operand(e));
  }

  private discard(e: Expression): string {
    this.operand(e);
    return 'true';
  }

  private logic(e: Expression & { kind: 'and' | 'or' }): string {
    const result = this.temp();
    this.chain(
      e,
      (part) => this.out.line(`${result} = ${this.condition(part)};`),
      () => (e.kind === 'and' ? result : `!${result}`),
    );
    return result;
  }

  // --- operators -----------------------------------------------------------------------------------

  private arithmetic(e: Binary, head: Head, target: string | undefined): string {
    const left = head.value;
    const right = this.operand(e.right);
    const code = arithmeticCode(e.operator, left, right);
    const tests: string[] = [];
    if (!head.isNumber) tests.push(`typeof ${left} === 'number'`);
    if (!isNumber(e.right) && right !== left) tests.push(`typeof ${right} === 'number'`);
    if (tests.length === 0) {
      this.out.onLine?.(e.line);
      return this.assigned(code, target);
    }
    const variable = target ?? this.temp();
    const result = variable === left || variable === right ? this.temp() : variable;
    const site = this.out.site(e.line, title(e.left), title(e.right));
    const args = `$rt, ${ARITHMETIC.indexOf(e.operator)}, ${left}, ${right}`;
    this.out.line(`if (${tests.join(' && ')}) ${result} = ${code};`);
    this.otherwiseElse(
      result,
      `$arith(${args}, $S[${site}])`,
      `$arithMeta(${args}, $S[${site}])`,
      site,
    );
    if (result !== variable) this.out.line(`${variable} = ${result};`);
    return variable;
  }

  /** Emits the `else` of a fast path: the slow path, then the metamethod path. */
  private otherwiseElse(result: string, slow: string, meta: string, site: number): void {
    this.out.line(`else if ((${result} = ${slow}) === $B)`, site);
    if (this.plain !== undefined) this.out.line('return $B;', site);
    else this.out.line(`${result} = ${this.finish(meta)};`, site);
  }

  private concat(e: Binary, target: string | undefined): string {
    const parts: Expression[] = [e.left];
    let last = e.right;
    while (last.kind === 'binary' && last.operator === '..') {
      parts.push(last.left);
      last = last.right;
    }
    parts.push(last);
    const values = parts.map((part) => this.copy(part));
    let result = values[values.length - 1];
    for (let i = parts.length - 2; i >= 0; i--) {
      // PUC Lua keeps a partial result in its first operand's register, so errors use that name.
      const site = this.out.site(e.line, title(parts[i]), title(parts[i + 1]));
      const args = `$rt, ${values[i]}, ${result}, $S[${site}]`;
      const next = this.temp();
      this.otherwise(`(${next} = $concat(${args})) === $B`, `$concatMeta(${args})`, site, next);
      result = next;
    }
    return target === undefined ? result : this.assigned(result, target);
  }

  private compare(e: Binary, left: string, target: string | undefined): string {
    const right = this.operand(e.right);
    if (e.operator === '==' || e.operator === '~=') return this.equality(e, left, right, target);
    const areNumbers = isNumber(e.left) && isNumber(e.right);
    if (areNumbers) this.out.onLine?.(e.line);
    if (areNumbers) return this.assigned(`${left} ${e.operator} ${right}`, target);
    const tests: string[] = [];
    if (!isNumber(e.left)) tests.push(`typeof ${left} === 'number'`);
    if (!isNumber(e.right)) tests.push(`typeof ${right} === 'number'`);
    const variable = target ?? this.temp();
    const result = variable === left || variable === right ? this.temp() : variable;
    const site = this.out.site(e.line);
    const name = e.operator === '<' || e.operator === '>' ? 'less' : 'lessEqual';
    const isSwapped = e.operator === '>' || e.operator === '>=';
    const args = isSwapped ? `$rt, ${right}, ${left}` : `$rt, ${left}, ${right}`;
    this.out.line(`if (${tests.join(' && ')}) ${result} = ${left} ${e.operator} ${right};`);
    this.otherwiseElse(
      result,
      `$${name}(${args}, $S[${site}])`,
      `$${name}Meta(${args}, $S[${site}])`,
      site,
    );
    if (result !== variable) this.out.line(`${variable} = ${result};`);
    return variable;
  }

  private equality(e: Binary, left: string, right: string, target: string | undefined): string {
    const isSure =
      isConstant(e.left) || isConstant(e.right) || isNumber(e.left) || isNumber(e.right);
    if (isSure) {
      this.out.onLine?.(e.line);
      return this.assigned(`${left} ${e.operator === '==' ? '===' : '!=='} ${right}`, target);
    }
    const result = this.temp();
    const site = this.out.site(e.line);
    this.out.line(`${result} = ${left} === ${right};`);
    const test = `!${result} && typeof ${left} === 'object' && typeof ${right} === 'object' && $takesEq(${left}, ${right})`;
    this.otherwise(test, `$equalMeta($rt, ${left}, ${right}, $S[${site}])`, site, result);
    if (e.operator === '~=') return this.assigned(`!${result}`, target);
    return target === undefined ? result : this.assigned(result, target);
  }

  private unary(e: Unary, target: string | undefined): string {
    if (e.operator === 'not') return this.assigned(`!(${this.condition(e.operand)})`, target);
    const operand = this.operand(e.operand);
    if (isNumber(e.operand)) this.out.onLine?.(e.line);
    if (e.operator === '-' && isNumber(e.operand)) return this.assigned(`-${operand}`, target);
    const variable = target ?? this.temp();
    const result = variable === operand ? this.temp() : variable;
    const site = this.out.site(e.line, title(e.operand));
    const name = e.operator === '-' ? 'negate' : 'length';
    const args = `$rt, ${operand}, $S[${site}]`;
    if (e.operator === '-') {
      this.out.line(`if (typeof ${operand} === 'number') ${result} = -${operand};`);
      this.otherwiseElse(result, `$${name}(${args})`, `$${name}Meta(${args})`, site);
    } else {
      const test = `(${result} = $${name}(${args})) === $B`;
      this.otherwise(test, `$${name}Meta(${args})`, site, result);
    }
    if (result !== variable) this.out.line(`${variable} = ${result};`);
    return variable;
  }

  // --- multiple values
  // -----------------------------------------------------------------------------

  /** An expression list as an array. The last expression may expand to multiple values. */
  protected listOf(values: readonly Expression[]): string {
    if (values.length > MAX_LISTED) return this.longList(values);
    const last = values[values.length - 1];
    if (!isMulti(last)) return `[${values.map((e) => this.copy(e)).join(', ')}]`;
    const fixed = values.slice(0, -1).map((e) => `${this.copy(e)}, `);
    if (last.kind === 'vararg') return fixed.length === 0 ? '$V' : `[${fixed.join('')}...$V]`;
    this.call(last);
    if (fixed.length === 0) return 'Array.isArray($r) ? $r : [$r]';
    const before = fixed.join('');
    return `Array.isArray($r) ? [${before}...$r] : [${before}$r]`;
  }

  /** Fills an array of the final length, so that the values share their temporaries. */
  private longList(values: readonly Expression[]): string {
    const fixed = isMulti(values.at(-1)) ? values.slice(0, -1) : values;
    const array = this.assigned(`[${fixed.map(() => 'null').join()}]`, undefined);
    const checkpoint = this.checkpoints();
    for (const [i, e] of fixed.entries()) {
      this.scoped(() => this.out.line(`${array}[${i}] = ${this.copy(e)};`));
      checkpoint();
    }
    return fixed === values ? array : `${array}.concat(${this.listOf(values.slice(-1))})`;
  }

  // --- calls ---------------------------------------------------------------------------------------

  /** Emits a call, leaving its results in $r. */
  protected call(e: Call, head = this.head(e)): void {
    const { callee, args } = this.callParts(e, head);
    this.emitCall(e, callee, args, this.callSite(e, callee, false));
  }

  /** Emits a tail call: `return f(x)`. */
  protected tailCall(e: Call): void {
    const { callee, args } = this.callParts(e, this.head(e));
    const site = this.callSite(e, callee, true);
    if (this.options.isDirect && this.node.parent === undefined && Array.isArray(args)) {
      this.out.line(`if (${callee} === $rt.passing.fn) {`);
      this.out.line(`$rt.callSite = $S[${site}]; return $rt.passing.body(${args.join(', ')});`);
      this.out.line('}');
    }
    if (!this.isGenerator) {
      this.emitCall(e, callee, args, site);
      this.leave();
      this.out.line('return $r;');
      return;
    }
    if (this.options.isTraced) this.out.line('$D.leave($d);');
    if (this.options.isFramed) {
      this.out.line(`if ($isOfLua($rt, ${callee})) $leaveByTail($rt, $fr);`);
    }
    const list = Array.isArray(args) ? `[${args.join(', ')}]` : args;
    this.emitFast(callee, args, site);
    this.out.line('{', site);
    const body = Array.isArray(args)
      ? `${callee}.body(${args.join(', ')})`
      : `${callee}.body(...${args})`;
    this.out.line(
      `if (${callee} instanceof $F && ($rt.depth & 63) < 48) { ++$rt.depth; $r = yield* ${body}; --$rt.depth; }`,
      site,
    );
    this.out.line(`else $r = $TailCall.of1(${callee}, ${list}, $S[${site}]);`, site);
    this.out.line('}', site);
    this.leave();
    this.out.line('return $r;');
  }

  private callSite(e: Call, callee: string, isTail: boolean): number {
    const { kind, name, title: left } = describeCall(e);
    if (this.options.isTraced) {
      this.out.line(`$d.call = ${kind === '' ? 'undefined' : text(name)};`);
    }
    const site = this.out.site(e.line, left, '', kind, name, isTail);
    // Only library functions read it, and they have no cell.
    if (!this.options.isDirect && !this.out.functions.has(callee))
      this.out.line(`if (${callee}?.cell === undefined) $rt.callSite = $S[${site}];`);
    return site;
  }

  /** Evaluates the callee and the arguments: a list of operands, or the name of an array. */
  private callParts(e: Call, head: Head): { callee: string; args: string[] | string } {
    const before: string[] = [];
    let callee = head.value;
    if (e.method !== undefined) {
      const site = this.out.site(e.methodLine, title(e.callee));
      callee = this.fieldOf(head.value, e.method, site, undefined);
      before.push(head.value);
    }
    if (!isMulti(e.args[e.args.length - 1]) && e.args.length < 12) {
      return {
        callee: this.named(callee),
        args: [...before, ...e.args.map((arg) => this.copy(arg))],
      };
    }
    const list = this.listOf(e.args);
    const array = this.temp();
    this.out.line(`${array} = ${list};`);
    if (before.length > 0) this.out.line(`${array} = [${before[0]}, ...${array}];`);
    return { callee: this.named(callee), args: array };
  }

  /** Puts a literal callee, as in `("x")()`, into a temporary. */
  private named(value: string): string {
    return /^[$L]/.test(value) ? value : this.assigned(value, undefined);
  }

  /** Emits the call paths that need no generator. The caller completes the last `else if`. */
  private emitFast(callee: string, args: string[] | string, site: number): void {
    const spread = Array.isArray(args) ? args.join(', ') : `...${args}`;
    this.out.line(
      `if (${callee} instanceof $F && !${callee}.isStepped) $r = ${callee}.body(${spread});`,
      site,
    );
    let attempt: string;
    if (Array.isArray(args) && args.length <= 3) {
      attempt = `$rt.tryPlain${args.length}(${[callee, ...args].join(', ')})`;
    } else {
      attempt = `$rt.tryPlain(${callee}, ${Array.isArray(args) ? `[${spread}]` : args})`;
    }
    this.out.line(`else if (($r = ${attempt}) === $B)`, site);
  }

  private emitCall(e: Call, callee: string, args: string[] | string, site: number): void {
    const spread = Array.isArray(args) ? args.join(', ') : `...${args}`;
    if (this.options.isDirect) {
      this.out.line(this.directCall(callee, args, `$S[${site}]`));
      return;
    }
    if (this.plain !== undefined) {
      const isPure = this.plain.pureCalls.has(e) ? ` || !${callee}.isPure` : '';
      this.out.line(
        `if (!(${callee} instanceof $F) || ${callee}.raw === undefined${isPure}) return $B;`,
      );
      if (!Array.isArray(args))
        this.out.line(`if (${args}.length > ${MAX_PLAIN_ARGUMENTS} && ${callee}.cell) return $B;`);
      this.out.line(`if (($r = ${callee}.raw(${spread})) === $B) return $B;`, site);
      return;
    }
    this.emitFast(callee, args, site);
    if (!Array.isArray(args)) {
      this.out.line(`$r = yield* $rt.enterDeep(${callee}, ${args}, $S[${site}]);`, site);
      return;
    }
    this.out.line('{', site);
    this.out.line(`if (${callee} instanceof $F && (++$rt.depth & 63) !== 0) {`, site);
    this.out.line(`$r = yield* ${callee}.body(${spread});`, site);
    this.out.line('--$rt.depth;');
    this.out.line(
      'if (Array.isArray($r) && $r instanceof $TailCall) $r = yield* $rt.finishTail($r);',
      site,
    );
    this.out.line(
      `} else $r = yield* $rt.enterDeepCounted(${callee}, [${spread}], $S[${site}]);`,
      site,
    );
    this.out.line('}');
  }

  private directCall(callee: string, args: string[] | string, site: string): string {
    if (!Array.isArray(args)) return `$r = $A.call(${callee}, ${args}, ${site});`;
    const list = args.join(', ');
    if (this.out.functions.has(callee)) return `$r = ${callee}.body(${list});`;
    const slowly = `$r = $A.callSlowly(${callee}, [${list}], ${site});`;
    return `if (($r = $A.plainForm(${callee}, ${site})(${list})) === $B) ${slowly}`;
  }

  /** Emits the epilogue: pops the frame, or decrements the depth of calls. */
  protected leave(): void {
    if (this.options.isDirect) this.out.line('--$rt.depth;');
    if (this.options.isFramed) this.out.line('$rt.frame = $fr.caller;');
    if (this.plain?.hasCalls) this.out.line(`$rt.plainCount -= ${LEAVE};`);
  }

  protected get fullTest(): string {
    return `($rt.plainCount += ${LEAVE + 1}) & ${FULL}`;
  }

  // --- tables --------------------------------------------------------------------------------------

  private table(e: TableNode, target: string | undefined): string {
    const { items } = e;
    this.out.onLine?.(e.line);
    if (items.length === 0) return this.assigned('$newTable($rt)', target);
    const keys = recordKeys(e);
    if (keys !== undefined && !this.options.isTraced) {
      const values = items.map(({ value }) => this.copy(value));
      return this.assigned(
        `$record($rt, ${this.out.record(keys)}, [${values.join(', ')}])`,
        target,
      );
    }
    const result = this.temp();
    this.tableInSteps(e, result);
    return target === undefined ? result : this.assigned(result, target);
  }

  private tableInSteps(e: TableNode, result: string): void {
    const { items } = e;
    const { arraySize, hashSize, tail } = tableLayout(e);
    this.out.line(`${result} = $sizedTable($rt, ${arraySize}, ${hashSize});`);
    let pending: string[] = [];
    let stored = 0;
    const flush = () => {
      if (pending.length > 0)
        this.out.line(`$setItems($rt, ${result}, ${stored}, [${pending.join(', ')}]);`);
      stored += pending.length;
      pending = [];
    };
    const temps = this.temps;
    const checkpoint = this.checkpoints();
    for (const { key, value, line } of items) {
      checkpoint();
      if (value === tail) break;
      if (key === undefined) {
        if (pending.length === ITEMS_PER_FLUSH) {
          flush();
          this.temps = temps;
        }
        this.out.onLine?.(line);
        pending.push(this.copy(value));
      } else {
        const site = this.out.site(line);
        this.scoped(() => {
          const name = this.operand(key);
          const item = this.operand(value);
          this.out.line(`$setItem($rt, ${result}, ${name}, ${item}, $S[${site}]);`, site);
        });
      }
    }
    if (tail === undefined) flush();
    else {
      if (pending.length === ITEMS_PER_FLUSH) flush();
      const values = this.listOf([tail]);
      const array = this.assigned(values, undefined);
      const before = pending.map((item) => `${item}, `).join('');
      this.out.line(`$setItems($rt, ${result}, ${stored}, [${before}...${array}], true);`);
    }
  }
}

function isLink(e: Expression): e is Link {
  return e.kind === 'index' || e.kind === 'call' || (e.kind === 'binary' && e.operator !== '..');
}

function firstOperand(e: Link): Expression {
  if (e.kind === 'binary') return e.left;
  return e.kind === 'index' ? e.object : e.callee;
}

function isComparison(operator: string): boolean {
  return COMPARISONS.has(operator);
}

function arithmeticCode(operator: string, left: string, right: string): string {
  if (operator === '%') return `$mod(${left}, ${right})`;
  if (operator === '^') return `$pow(${left}, ${right})`;
  return `${left} ${JS_OPERATOR[operator]} ${right}`;
}

/** The JavaScript test for Lua truthiness. */
export function isTrue(value: string): string {
  return `(${value} !== undefined && ${value} !== false)`;
}
