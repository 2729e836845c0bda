/** Turns statements and functions into closures, each block when it is first reached. */
import { list, NO_VALUES } from '../call.js';
import { argTable, forNumber, positionBehind } from '../generate/support.js';
import type {
  ConditionLoop,
  Expression,
  FunctionNode,
  GenericFor,
  NumericFor,
  Statement,
  Variable,
} from '../syntax/tree.js';
import { type EnvCell, LuaFunction, LuaTable, type LuaValue, type Results } from '../value.js';
import { type Evaluation, UNKNOWN } from './evaluation.js';
import { constant, ExpressionBuilder } from './expressions.js';
import { type Box, declare, type Exit, type Frame, type Reader } from './frame.js';
import { isTrue, setIndex } from './operations.js';

/** The cost of a statement in steps of the interpreter's budget. */
const STATEMENT_STEPS = 4;

type Step = Reader<Exit>;
/** Evaluates the table and key of an assignment's target. @returns what stores its value */
type Target = Reader<(value: LuaValue) => void>;

/** The main function of a chunk, which only `run` can call. */
export function evaluatedMain(run: Evaluation, cell: EnvCell, main: FunctionNode): LuaFunction {
  return new FunctionBuilder(run, cell, main).instantiate([]);
}

class FunctionBuilder extends ExpressionBuilder {
  private body: Step | undefined = undefined;

  instantiate(upvalues: readonly Box[]): LuaFunction {
    const fn = new LuaFunction((...args: LuaValue[]) => this.invoke(upvalues, args), false, '');
    fn.cell = this.cell;
    return fn;
  }

  private invoke(upvalues: readonly Box[], args: LuaValue[]): Results {
    const { node, run } = this;
    const { arg, parameters } = node;
    const varargs = node.isVararg ? args.slice(parameters.length) : NO_VALUES;
    const frame = { locals: new Array(node.registers), upvalues, varargs, results: NO_VALUES };
    declare(frame, parameters, args);
    if (arg?.isUsed) declare(frame, [arg], node.usesVararg ? NO_VALUES : [argTable(varargs)]);
    this.body ??= this.block(node.body);
    run.descend();
    this.body(frame);
    run.rt.depth--;
    return frame.results;
  }

  protected override closure(node: FunctionNode): Reader<LuaFunction> {
    const builder = new FunctionBuilder(this.run, this.cell, node);
    const boxes = Array.from(node.upvalues, this.box, this);
    return (frame) => {
      const upvalues: Box[] = new Array(boxes.length);
      for (let i = 0; i < boxes.length; i++) upvalues[i] = boxes[i](frame);
      return builder.instantiate(upvalues);
    };
  }

  private block(body: Statement[]): Step {
    const { nesting, run } = this;
    const cost = body.length + 1;
    let steps: Step[] | undefined;
    return (frame) => {
      steps ??= this.statements(body, nesting);
      if ((run.fuel -= cost) < 0 || (run.rt.budget -= STATEMENT_STEPS * cost) < 0) run.check();
      for (let i = 0; i < steps.length; i++) {
        const exit = steps[i](frame);
        if (exit !== undefined) return exit;
      }
      return undefined;
    };
  }

  private statements(body: Statement[], nesting: number): Step[] {
    this.nesting = nesting;
    this.nest();
    const steps = body.map(this.statement, this);
    // The tree takes as much memory as the closures, and is no longer needed.
    body.length = 0;
    return steps;
  }

  private statement(statement: Statement): Step {
    switch (statement.kind) {
      case 'local':
        return this.local(statement.variables, statement.values);
      case 'localfunction':
        return this.localFunction(statement.variable, statement.node);
      case 'if':
        return this.if(statement);
      case 'call':
        return discarding(this.results(statement.call));
      case 'assign':
        return this.assign(statement.targets, statement.values);
      case 'return':
        return this.return(statement.values);
      case 'do':
        return this.block(statement.body);
      case 'while':
      case 'repeat':
        return this.loop(statement);
      case 'numericfor':
        return this.numericFor(statement);
      case 'genericfor':
        return this.genericFor(statement);
      case 'break':
        return () => 'break';
    }
  }

  private local(variables: readonly Variable[], given: readonly Expression[]): Step {
    if (variables.length === 1 && given.length === 1 && !variables[0].isCaptured)
      return storing(variables[0].register, this.value(given[0]));
    const values = this.values(given);
    return (frame) => void declare(frame, variables, values(frame));
  }

  private localFunction({ isCaptured, register }: Variable, node: FunctionNode): Step {
    const closure = this.closure(node);
    if (!isCaptured) return storing(register, closure);
    return (frame) => {
      // The box comes first, because the function may capture it.
      const box: Box = { value: undefined };
      frame.locals[register] = box;
      box.value = closure(frame);
      return undefined;
    };
  }

  private assign(places: readonly Expression[], given: readonly Expression[]): Step {
    const place = places[0];
    const isSingle = places.length === 1 && given.length === 1;
    if (isSingle && place.kind === 'local' && !place.variable.isCaptured)
      return storing(place.variable.register, this.value(given[0]));
    const targets = places.map((e, i) => this.target(e, places.slice(i + 1).concat(given)));
    const read = this.values(given);
    return (frame) => {
      const stores = targets.map((target) => target(frame));
      const values = read(frame);
      for (let i = stores.length - 1; i >= 0; i--) stores[i](values[i]);
      return undefined;
    };
  }

  /** @param later what is evaluated between the target and its store */
  private target(e: Expression, later: readonly Expression[]): Target {
    if (e.kind === 'global') return this.element(this.globals(), constant(e.name));
    if (e.kind === 'index')
      return this.element(this.operand(e.object, [e.key, ...later]), this.operand(e.key, later));
    const { variable } = e as Expression & { kind: 'local' | 'upvalue' };
    if (!variable.isCaptured)
      return (frame) => (value) => (frame.locals[variable.register] = value);
    const box = this.box(variable);
    return (frame) => (value) => (box(frame).value = value);
  }

  private element(object: Reader, key: Reader): Target {
    return (frame) => setIndex.bind(undefined, this.run, object(frame), key(frame));
  }

  private if({ clauses, otherwise }: Statement & { kind: 'if' }): Step {
    const conditions = clauses.map(({ condition }) => this.value(condition));
    const blocks = clauses.map(({ body }) => this.block(body));
    const rest = otherwise && this.block(otherwise);
    return (frame) => {
      for (let i = 0; i < conditions.length; i++)
        if (isTrue(conditions[i](frame))) return blocks[i](frame);
      return rest?.(frame);
    };
  }

  private return(values: readonly Expression[]): Step {
    const results = values.length === 1 ? this.results(values[0]) : this.values(values);
    return (frame) => {
      frame.results = results(frame);
      return 'return';
    };
  }

  private loop(statement: ConditionLoop): Step {
    const condition = this.value(statement.condition);
    const body = this.block(statement.body);
    const isWhile = statement.kind === 'while';
    return (frame) => {
      let exit = isWhile ? undefined : body(frame);
      while (exit === undefined && isTrue(condition(frame)) === isWhile) exit = body(frame);
      return afterLoop(exit);
    };
  }

  private numericFor(statement: NumericFor): Step {
    const { from, step, to } = statement;
    const { isCaptured, register } = statement.variable;
    const bounds = [this.value(from), this.value(to), step ? this.value(step) : constant(1)];
    const body = this.block(statement.body);
    return (frame) => {
      const given = bounds.map((bound) => bound(frame));
      const [start, end, by] = given.map((value) => forNumber(value, '', UNKNOWN));
      let exit: Exit;
      // PUC Lua's FORPREP subtracts the step and FORLOOP adds it back, which can round.
      for (let i = start - by + by; exit === undefined && (by > 0 ? i <= end : end <= i); i += by) {
        frame.locals[register] = isCaptured ? { value: i } : i;
        exit = body(frame);
      }
      return afterLoop(exit);
    };
  }

  private genericFor({ body, values, variables }: GenericFor): Step {
    const read = this.values(values);
    const block = this.block(body);
    return (frame) => {
      const given = read(frame);
      const next = this.iterator(given[0], given[1], given[2]);
      let exit: Exit;
      for (let control = given[2]; exit === undefined; exit = block(frame)) {
        const item = next(control);
        control = item[0];
        if (control === undefined) break;
        declare(frame, variables, item);
      }
      return afterLoop(exit);
    };
  }

  /** A loop over `pairs` keeps its position, as in compiled code, instead of looking up each key. */
  private iterator(fn: LuaValue, state: LuaValue, start: LuaValue): (key: LuaValue) => LuaValue[] {
    const { run } = this;
    if (fn !== run.rt.iterators.next || !(state instanceof LuaTable) || start !== undefined)
      return (control) => list(run.call(fn, [state, control], UNKNOWN));
    let { version } = state;
    let at = -1;
    return (key) => {
      at = state.seek(state.version === version ? at + 1 : positionBehind(state, key));
      version = state.version;
      return at < 0 ? NO_VALUES : [state.keyAt(at), state.valueAt(at)];
    };
  }
}

function storing(register: number, value: Reader): Step {
  return (frame: Frame) => void (frame.locals[register] = value(frame));
}

function discarding(results: Reader<Results>): Step {
  return (frame) => void results(frame);
}

function afterLoop(exit: Exit): Exit {
  return exit === 'break' ? undefined : exit;
}
