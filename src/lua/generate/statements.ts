/**
 * Code generation for statements and functions; expressions.ts lists the names used in generated
 * code.
 *
 * A Lua block becomes a JavaScript block, and a local becomes a `let`. Upvalues are therefore
 * ordinary JavaScript closure variables, and each loop iteration has fresh ones, as Lua requires.
 * Generators check the step budget on function entry, at loop back edges and at intervals in
 * straight-line code, and yield PAUSE when it is used up. Direct code checks it on function entry, at
 * back edges and before each call of a library function.
 */

import { MAX_DIRECT_DEPTH } from '../attempt.js';
import type {
  ConditionLoop,
  Expression,
  FunctionNode,
  GenericFor,
  NumericFor,
  Statement,
  Variable,
} from '../syntax/tree.js';
import { isLoaded, isMulti } from '../syntax/tree.js';
import { inParts } from './block-parts.js';
import { type ChunkOptions, ExpressionWriter } from './expressions.js';
import { title } from './names.js';
import { isNumber } from './numbers.js';
import { type Output, text } from './output.js';
import { findPlainForm, type PlainForm } from './plain-forms.js';

const LOOPS: readonly Statement['kind'][] = ['while', 'repeat', 'numericfor', 'genericfor'];
/** Loop iterations between two charges to the step budget. */
const TURNS = 200;

/** Emits the store to an assignment target whose table and key are already evaluated. */
type Target = (value: string) => void;

/** Emits the body of a JavaScript function that instantiates the chunk's main function. */
export function writeChunk(out: Output, main: FunctionNode, options: ChunkOptions): void {
  new StatementWriter(out, main, undefined, options).chunk(main);
}

class StatementWriter extends ExpressionWriter {
  /** Loop nesting depth at the current point. */
  private loops = 0;
  /** Whether a line hook has been emitted in this function yet. */
  private hasTraced = false;
  /** For the debugger: the variables in scope, each with its Lua name and JavaScript expression. */
  private readonly visible: (readonly [name: string, place: string])[] = [];

  chunk(main: FunctionNode): void {
    this.out.line('let $f;');
    this.closure(main, '$f');
    for (const write of this.out.lifted) write();
    this.out.line('return $f;');
  }

  // --- functions -----------------------------------------------------------------------------------

  protected override closure(node: FunctionNode, target: string): void {
    if (this.runsOnce && this.isLifted(node)) this.reusedClosure(node, target);
    else this.newClosure(node, target);
  }

  private newClosure(node: FunctionNode, target: string): void {
    if (this.options.isDirect) this.directClosure(node, target);
    else this.generatorClosure(node, target);
  }

  /** Whether this code runs at most once per run of a script. */
  private get runsOnce(): boolean {
    return this.options.isScript && this.node.parent === undefined && this.loops === 0;
  }

  /** Whether a function's generator is emitted once per chunk: see `lift`. */
  private isLifted(node: FunctionNode): boolean {
    if (node.parent === undefined || this.options.isTraced || this.options.isFramed) return false;
    return ![...node.upvalues].some((variable) => variable.isAssigned);
  }

  /**
   * Emits a closure that later runs of the script reuse, as long as its upvalues are the same.
   * Large scripts begin with dozens of helper functions, and would recreate them all on every run. V8 also
   * optimizes a function better if it has only one closure.
   * The reuse is unobservable, because no value outlives a run and this code runs once in each. A
   * closure is kept only if all its upvalues are permanent functions, so it retains no data.
   */
  private reusedClosure(node: FunctionNode, target: string): void {
    const { out } = this;
    const kept = `$K${out.unique()}`;
    const maker = `$M${out.unique()}`;
    const all = Array.from(node.upvalues, ({ id }) => `L${id}`);
    // A recursive local function is its own upvalue.
    const self = all.includes(target) ? target : '$f';
    const upvalues = all.filter((name) => name !== self);
    const isSame = [
      `${kept} !== undefined`,
      ...upvalues.map((name) => `${kept}${name} === ${name}`),
    ];
    const list = upvalues.join(', ');
    out.line(`${target} = ${isSame.join(' && ')} ? ${kept} : ${maker}(${list});`);
    out.lifted.push(() => {
      out.line(`var ${[kept, ...upvalues.map((name) => kept + name)].join(', ')};`);
      out.line(`function ${maker}(${list}) { let ${self};`);
      this.newClosure(node, self);
      const stores = upvalues.map((name) => `${kept}${name} = ${name};`).join(' ');
      out.line(`if ($makePermanent(${self}, [${list}])) { ${kept} = ${self}; ${stores} }`);
      out.line(`return ${self}; }`);
    });
  }

  private directClosure(node: FunctionNode, target: string): void {
    // V8 compiles a parenthesized function eagerly.
    const [open, close] = node.parent === undefined ? ['(', ')'] : ['', ''];
    const list = this.parameters(node).join(', ');
    this.out.line(`${target} = $direct($E, ${open}function (${list}) {`);
    this.nested(node, undefined);
    this.out.line(`}${close});`);
  }

  private parameters(node: FunctionNode): string[] {
    const names = node.parameters.map(({ id }) => `L${id}`);
    const usesRest = node.usesVararg || node.arg?.isUsed || this.options.isTraced;
    return node.isVararg && usesRest ? [...names, '...$V'] : names;
  }

  private generatorClosure(node: FunctionNode, target: string): void {
    const isMain = node.parent === undefined;
    const { isFramed, isTraced } = this.options;
    const plain = isTraced || isFramed ? undefined : findPlainForm(node);
    this.out.onLine?.(node.endLine);
    const parameters = this.parameters(node);
    const list = parameters.join(', ');
    const maker = `$fn($E, ${plain?.isPure === true}, ${isFramed}, `;
    // V8 compiles a parenthesized function eagerly, so wrap the form that is called first.
    const [open, close] = isMain && plain === undefined ? ['(', ')'] : ['', ''];
    const [openPlain, closePlain] = isMain ? ['(', ')'] : ['', ''];
    if (!this.isLifted(node)) {
      this.out.line(
        `${target} = ${isFramed ? '(($E) => ' : ''}${maker}${open}function* (${list}) {`,
      );
      this.nested(node, undefined);
      this.out.line(`}${close},`);
    } else this.out.line(`${target} = ${maker}(${list}) => ${this.lift(node, parameters)},`);
    if (plain !== undefined) {
      this.out.line(`${openPlain}function (${list}) {`);
      this.nested(node, plain);
      this.out.line(`}${closePlain}`);
    } else this.out.line('undefined');
    this.out.line(isFramed ? '))({ env: $E.env, chunk: $E.chunk });' : ');');
  }

  /**
   * Lambda lifting: emits a function's generator once per chunk, with its upvalues as parameters.
   * V8 creates a prototype and a hidden class for each new generator function, which takes
   * microseconds, and scripts recreate their closures on every run.
   * @param node a function whose upvalues are never reassigned
   * @returns the code that calls the lifted generator
   */
  private lift(node: FunctionNode, parameters: readonly string[]): string {
    const name = `$G${this.out.unique()}`;
    const list = [...Array.from(node.upvalues, ({ id }) => `L${id}`), ...parameters].join(', ');
    // The varargs are passed as a single array.
    const names = list.replace('...', '');
    this.out.lifted.push(() => {
      this.out.line(`const ${name} = function* (${names}) {`);
      this.nested(node, undefined);
      this.out.line('};');
    });
    return `${name}(${names})`;
  }

  private nested(node: FunctionNode, plain: PlainForm | undefined): void {
    const writer = new StatementWriter(this.out, node, plain, this.options);
    const variables = this.out.reserve();
    const { onLine } = this.out;
    if (this.options.isTraced) writer.tracedBody();
    else writer.body();
    this.out.onLine = onLine;
    this.out.fill(variables, writer.declaration);
  }

  /** Declares the temporaries of the code emitted so far. */
  private get declaration(): string {
    let names = 'let $r, $n = 0';
    for (let i = 1; i <= this.maxTemps; i++) names += `, $${i}`;
    return `${names};`;
  }

  /** Emits a function body with debugger hooks. */
  private tracedBody(): void {
    const { arg, parameters } = this.node;
    for (const { name, id } of parameters) this.visible.push([name, `L${id}`]);
    if (arg !== undefined) {
      const unused = this.node.usesVararg ? 'undefined' : '$argTable($V)';
      this.visible.push(['arg', arg.isUsed ? `L${arg.id}` : unused]);
    }
    this.out.line('const $d = $D.enter(); try {');
    this.out.onLine = (line) => this.trace(line);
    this.body();
    this.out.line('} finally { $D.leave($d); }');
  }

  /** Emits the line hook. */
  private trace(line: number): void {
    this.hasTraced = true;
    const list = this.visible.map(([name, place]) => `[${text(name)}, ${place}]`).join(', ');
    this.out.line(`if ($D.isNew($d, ${line})) {`);
    this.out.line(`$d.variables = () => [${list}]; if ($D.stops($d)) yield $P;`);
    this.out.line('}');
  }

  /** Tells the tracer of a backward jump: a loop iteration starts. */
  private traceTurn(): void {
    if (this.options.isTraced) this.out.line('$d.back();');
  }

  /** Tells the tracer that the loop has exited instead of jumping back. */
  private traceEnd(): void {
    if (this.options.isTraced) this.out.line('$d.forth();');
  }

  private body(): void {
    const { node, plain } = this;
    if (this.options.isDirect)
      this.out.line(`if (++$rt.depth > ${MAX_DIRECT_DEPTH} || --$rt.budget < 0) $A.check();`);
    else if (plain === undefined)
      this.out.line(
        'if (--$rt.budget < 0 && $rt.spend(0)) yield $P;',
        this.out.laterSite(node.line),
      );
    else if (plain.hasCalls)
      this.out.line(`if (${this.fullTest} && !$rt.mayContinue()) return $B;`);
    if (this.options.isFramed) this.out.line('const $fr = $enter($rt, $E);');
    const { arg } = node;
    if (arg?.isUsed) {
      this.out.line(`let L${arg.id}${node.usesVararg ? '' : ' = $argTable($V)'};`);
    }
    this.block(node.body);
    if (!isLeft(node.body)) this.out.onLine?.(node.endLine);
    this.leave();
    this.out.line('return $N;');
  }

  // --- statements ----------------------------------------------------------------------------------

  private block(body: readonly Statement[]): void {
    const before = this.visible.length;
    const { loops } = this;
    const checkpoint = this.checkpoints();
    const mayDivide = this.isGenerator && !this.options.isTraced;
    for (const item of mayDivide ? inParts(body) : body) {
      checkpoint();
      if (Array.isArray(item)) this.part(item);
      else {
        if (LOOPS.includes(item.kind)) this.loops++;
        this.scoped(() => this.statement(item));
        this.loops = loops;
      }
    }
    this.visible.length = before;
  }

  /** Emits a part of a long block. It returns PAUSE unless the Lua function returns within it. */
  private part(body: readonly Statement[]): void {
    const { out } = this;
    const writer = new StatementWriter(out, this.node, undefined, this.options);
    writer.loops = this.loops;
    out.line('$r = function* () {');
    const variables = out.reserve();
    writer.block(body);
    out.fill(variables, writer.declaration);
    out.line('return $P; };');
    out.partCall('if (($r = yield* $r()) !== $P) return $r;');
  }

  private statement(statement: Statement): void {
    switch (statement.kind) {
      case 'local':
        // At the start of a function, PUC Lua emits no instruction for locals that are nil.
        if (statement.values.length > 0 ? !isLoaded(statement.values[0]!) : this.hasTraced) {
          this.out.onLine?.(statement.line);
        }
        this.local(statement.variables, statement.values);
        for (const { name, id } of statement.variables) this.visible.push([name, `L${id}`]);
        break;
      case 'localfunction':
        if (!statement.variable.isAssigned) this.out.functions.add(`L${statement.variable.id}`);
        this.out.line(`let L${statement.variable.id};`);
        this.closure(statement.node, `L${statement.variable.id}`);
        this.visible.push([statement.variable.name, `L${statement.variable.id}`]);
        break;
      case 'assign':
        this.assign(statement);
        break;
      case 'call':
        this.call(statement.call);
        break;
      case 'do':
        this.out.line('{');
        this.block(statement.body);
        this.out.line('}');
        break;
      case 'while': {
        this.out.line('for (;;) {');
        this.scoped(() => {
          this.out.line(`if (!(${this.condition(statement.condition)})) break;`);
        });
        this.out.line('{');
        this.block(statement.body);
        this.endLoop(statement.lastLine);
        this.out.line('}');
        break;
      }
      case 'repeat':
        this.repeat(statement);
        break;
      case 'if':
        this.if(statement);
        break;
      case 'numericfor':
        this.numericFor(statement);
        break;
      case 'genericfor':
        this.genericFor(statement);
        break;
      case 'return':
        this.return(statement.values, statement.line);
        break;
      case 'break':
        this.out.line('break;');
        break;
    }
  }

  /** Emits the end of a loop body, with the budget check at the back edge. */
  private endLoop(line: number): void {
    const pause = this.options.isDirect ? '$A.check()' : 'yield $P';
    this.out.line('}');
    this.out.line(
      `if (++$n > ${TURNS} || $rt.budget < 0) { $n = 0; if ($rt.spend(${TURNS})) ${pause}; }`,
      this.out.site(line),
    );
    this.traceTurn();
  }

  private local(variables: readonly Variable[], values: readonly Expression[]): void {
    const names = variables.map(({ id }) => `L${id}`);
    this.out.line(`let ${names.join(', ')};`);
    const last = values[values.length - 1];
    if (isMulti(last) && values.length <= names.length) {
      const fixed = values.length - 1;
      for (let i = 0; i < fixed; i++) this.into(names[i], values[i]);
      this.spread(last, names.slice(fixed));
      return;
    }
    values.forEach((value, i) => {
      if (i < names.length) this.into(names[i], value);
      else this.evaluate(value);
    });
  }

  /** Evaluates an expression for its side effects only. */
  private evaluate(e: Expression): void {
    this.scoped(() => this.operand(e));
  }

  /** Assigns the multiple values of a call or `...` to variables that are not yet in scope. */
  private spread(e: Expression, names: readonly string[]): void {
    if (names.length === 1) {
      this.into(names[0], e);
      return;
    }
    if (e.kind === 'vararg') {
      this.out.line(names.map((name, i) => `${name} = $V[${i}];`).join(' '));
      return;
    }
    if (e.kind !== 'call') return;
    this.call(e);
    const several = names.map((name, i) => `${name} = $r[${i}];`).join(' ');
    const others = names
      .slice(1)
      .map((name) => `${name} = `)
      .join('');
    this.out.line(`if (Array.isArray($r)) { ${several} }`);
    this.out.line(`else { ${names[0]} = $r; ${others}undefined; }`);
  }

  private assign(statement: Statement & { kind: 'assign' }): void {
    const { targets, values, line } = statement;
    if (targets.length === 1 && values.length === 1) {
      const [target] = targets;
      if (target.kind === 'local' && !target.variable.isCaptured) {
        this.out.onLine?.(line);
        this.into(`L${target.variable.id}`, values[0]);
        return;
      }
      const store = this.target(target, line, []);
      const value = this.operand(values[0]);
      this.out.onLine?.(line);
      store(value);
      return;
    }
    const stores = targets.map((target, i) => this.target(target, line, targets.slice(i + 1)));
    const results = this.temporaries(values, targets.length);
    this.out.onLine?.(line);
    for (let i = stores.length - 1; i >= 0; i--) stores[i](results[i]);
  }

  /** Evaluates an expression list into temporaries, adjusted to `count` values. */
  private temporaries(values: readonly Expression[], count: number): string[] {
    const last = values[values.length - 1];
    const results: string[] = [];
    const isSpread = isMulti(last) && values.length <= count;
    values.forEach((value, i) => {
      if (isSpread && i === values.length - 1) return;
      if (i < count) results.push(this.temp());
      this.scoped(() => this.into(results[i] ?? this.temp(), value));
    });
    if (isSpread) {
      const names: string[] = [];
      while (results.length + names.length < count) names.push(this.temp());
      this.spread(last, names);
      results.push(...names);
    }
    while (results.length < count) results.push('undefined');
    return results;
  }

  /** @param later the statement's remaining targets; a local among them is copied before use */
  private target(target: Expression, line: number, later: readonly Expression[]): Target {
    switch (target.kind) {
      case 'local':
      case 'upvalue': {
        const { id } = target.variable;
        return (value) => this.out.line(`L${id} = ${value};`);
      }
      case 'global': {
        const site = this.out.laterSite(line);
        const cache = this.out.globalCache(target.name);
        return (value) => {
          const test = `!$setField($rt, $E.env, ${cache}, ${value}, $S[${site}])`;
          const args = `$rt, $E.env, ${text(target.name)}, ${value}, $S[${site}]`;
          this.otherwise(test, `$setMeta(${args})`, site);
        };
      }
      case 'index':
        return this.indexTarget(target, line, later);
      default:
        throw new Error('Not a target of an assignment.');
    }
  }

  private indexTarget(
    target: Expression & { kind: 'index' },
    line: number,
    later: readonly Expression[],
  ): Target {
    const part = (e: Expression): string => {
      const value = this.operand(e);
      const isChanged = later.some((other) => {
        return other.kind === 'local' && e.kind === 'local' && other.variable === e.variable;
      });
      if (!isChanged) return value;
      const copy = this.temp();
      this.out.line(`${copy} = ${value};`);
      return copy;
    };
    const object = part(target.object);
    const site = this.out.laterSite(line, title(target.object));
    if (target.key.kind === 'string') {
      const cache = this.out.cache(target.key.value);
      const key = text(target.key.value);
      return (value) => {
        const test = `!$setField($rt, ${object}, ${cache}, ${value}, $S[${site}])`;
        this.otherwise(test, `$setMeta($rt, ${object}, ${key}, ${value}, $S[${site}])`, site);
      };
    }
    const key = part(target.key);
    return (value) => {
      const args = `$rt, ${object}, ${key}, ${value}, $S[${site}]`;
      this.otherwise(`!$setIndex(${args})`, `$setMeta(${args})`, site);
    };
  }

  private repeat(statement: ConditionLoop): void {
    this.out.line('for (;;) {');
    this.out.line('{');
    this.block(statement.body);
    if (!isLeft(statement.body)) {
      this.scoped(() => this.out.line(`if (${this.condition(statement.condition)}) break;`));
    }
    this.endLoop(statement.lastLine);
    this.out.line('}');
  }

  /** Clauses are emitted flat, because there may be many: each exits by a labelled break. */
  private if(statement: Statement & { kind: 'if' }): void {
    const { clauses, otherwise } = statement;
    const label = `$b${this.out.unique()}`;
    const isSingle = clauses.length === 1;
    if (!isSingle) this.out.line(`${label}: {`);
    const checkpoint = this.checkpoints();
    for (const { condition, body } of clauses) {
      checkpoint();
      this.scoped(() => this.out.line(`if (${this.condition(condition)}) {`));
      this.block(body);
      if (!isSingle && !isLeft(body)) this.out.line(`break ${label};`);
      this.out.line('}');
    }
    if (otherwise !== undefined) {
      this.out.line(isSingle ? 'else {' : '{');
      this.block(otherwise);
      this.out.line('}');
    }
    if (!isSingle) this.out.line('}');
  }

  private return(values: readonly Expression[], line: number): void {
    if (values.length === 0) {
      this.out.onLine?.(line);
      this.leave();
      this.out.line('return $N;');
      return;
    }
    const [first] = values;
    if (values.length === 1 && first.kind === 'call') {
      this.tailCall(first);
      return;
    }
    let result: string;
    if (values.length === 1 && first.kind !== 'vararg') result = this.operand(first);
    else {
      result = this.temp();
      this.out.line(`${result} = ${this.listOf(values)};`);
    }
    this.out.onLine?.(line);
    this.leave();
    this.out.line(`return ${result};`);
  }

  // --- for -----------------------------------------------------------------------------------------

  /** Emits a `for` body and its back edge, where only the hidden control variables are in scope. */
  private loopBody(
    { body, line }: NumericFor | GenericFor,
    variables: readonly Variable[],
    own: readonly (readonly [name: string, place: string])[],
  ): void {
    const before = this.visible.length;
    this.visible.push(...own);
    const inside = this.visible.length;
    for (const { name, id } of variables) this.visible.push([name, `L${id}`]);
    this.block(body);
    this.visible.length = inside;
    this.endLoop(line);
    this.visible.length = before;
  }

  private numericFor(statement: NumericFor): void {
    const n = this.out.unique();
    const { variable, from, to, step, line } = statement;
    const names = [`$i${n}`, `$e${n}`, `$s${n}`];
    this.out.line('{');
    this.out.line(`let ${names.join(', ')};`);
    const [index, end, by] = names;
    this.into(index, from);
    this.into(end, to);
    if (step === undefined) this.out.line(`${by} = 1;`);
    else this.into(by, step);
    const site = this.out.site(line);
    const check = (e: Expression | undefined, name: string, what: string) => {
      if (e === undefined || isNumber(e)) return;
      this.out.line(
        `if (typeof ${name} !== 'number') ${name} = $forNumber(${name}, '${what}', $S[${site}]);`,
        site,
      );
    };
    check(from, index, 'initial value');
    check(to, end, 'limit');
    check(step, by, 'step');
    if (step !== undefined || from.kind !== 'number' || !Number.isInteger(from.value)) {
      // PUC Lua's FORPREP subtracts the step and FORLOOP adds it back, which can round.
      this.out.line(`${index} = ${index} - ${by} + ${by};`);
    }
    let test = `${by} > 0 ? ${index} <= ${end} : ${end} <= ${index}`;
    if (step === undefined || (step.kind === 'number' && step.value > 0))
      test = `${index} <= ${end}`;
    else if (step.kind === 'number') test = `${end} <= ${index}`;
    this.traceTurn();
    this.out.line(`for (; ${test}; ${index} += ${by}) {`);
    this.out.line(`{ let L${variable.id} = ${index};`);
    this.loopBody(
      statement,
      [variable],
      [
        ['(for index)', index],
        ['(for limit)', end],
        ['(for step)', by],
      ],
    );
    this.out.line('}');
    this.traceEnd();
    this.out.line('}');
  }

  private genericFor(statement: GenericFor): void {
    const n = this.out.unique();
    const [f, s, c, way, at, version] = ['f', 's', 'c', 'w', 'p', 'v'].map(
      (name) => `$${name}${n}`,
    );
    this.out.line('{');
    this.out.line(`let ${f}, ${s}, ${c}, ${way} = 0, ${at} = 0, ${version} = 0;`);
    this.local3(statement.values, [f, s, c]);
    // Iteration by pairs and ipairs is inlined, without calls to the iterator.
    this.out.line(`if (${s} instanceof $T) {`);
    this.out.line(
      `if (${f} === $next && ${c} === undefined) { ${way} = 1; ${version} = ${s}.version; }`,
    );
    this.out.line(`else if (${f} === $ipairs && ${c} === 0) ${way} = 2;`);
    this.out.line('}');
    const names = statement.variables.map(({ id }) => `L${id}`);
    const key = names[0];
    const value = names[1] ?? '$r';
    this.out.line('for (;;) {');
    this.out.line(`{ let ${names.join(', ')};`);
    this.out.line(`if (${way} === 1) {`);
    this.out.line(
      `if (${s}.version !== ${version}) { ${at} = $positionBehind(${s}, ${c}); ${version} = ${s}.version; }`,
    );
    this.out.line(`${at} = ${s}.seek(${at}); if (${at} < 0) break;`);
    this.out.line(`${c} = ${key} = ${s}.keyAt(${at}); ${value} = ${s}.valueAt(${at}); ${at}++;`);
    this.out.line(`} else if (${way} === 2) {`);
    this.out.line(`${value} = ${s}.getIndex(++${at}); if (${value} === undefined) break;`);
    this.out.line(`${key} = ${at};`);
    this.out.line('} else {');
    const site = this.out.site(statement.line);
    this.out.line('++$rt.libraryDepth;');
    const call = this.options.isDirect ? '$A.call' : 'yield* $rt.enter';
    this.out.line(`$r = ${call}(${f}, [${s}, ${c}], $S[${site}]);`, site);
    this.out.line('--$rt.libraryDepth;');
    const several = names.map((name, i) => `${name} = $r[${i}];`).join(' ');
    this.out.line(`if (Array.isArray($r)) { ${several} } else ${key} = $r;`);
    this.out.line(`if (${key} === undefined) break;`);
    this.out.line(`${c} = ${key};`);
    this.out.line('}');
    this.traceTurn();
    this.loopBody(statement, statement.variables, [
      ['(for generator)', f],
      ['(for state)', s],
      ['(for control)', `${way} === 2 ? ${at} : ${c}`],
    ]);
    this.out.line('}');
    this.traceEnd();
    this.out.line('}');
  }

  private local3(values: readonly Expression[], names: readonly string[]): void {
    const results = this.temporaries(values, 3);
    this.out.line(names.map((name, i) => `${name} = ${results[i]};`).join(' '));
  }
}

function isLeft(body: readonly Statement[]): boolean {
  const kind = body[body.length - 1]?.kind;
  return kind === 'return' || kind === 'break';
}
