/** Turns expressions into closures. They keep the order of evaluation of generate/expressions.ts. */
import { ownString } from '../../text/own-string.js';
import { first, list, RESTART } from '../call.js';
import { ITEMS_PER_FLUSH, recordKeys, tableLayout } from '../generate/constructors.js';
import { describeCall } from '../generate/names.js';
import {
  makeRecord,
  newTable,
  Record,
  setItem,
  setItems,
  sizedTable,
} from '../generate/support.js';
import { FieldCache } from '../operators.js';
import { Site } from '../site.js';
import {
  type Binary,
  type Call,
  type Expression,
  type FunctionNode,
  isLoaded,
  isMulti,
  isSharedLocal,
  type TableNode,
  type Unary,
  type Variable,
} from '../syntax/tree.js';
import type { EnvCell, LuaFunction, LuaValue, Results } from '../value.js';
import { type Evaluation, UNKNOWN } from './evaluation.js';
import type { Box, Reader } from './frame.js';
import { BINARY, field, index, isTrue, UNARY } from './operations.js';

/** The limit on blocks and expressions within each other, since each is a frame on V8's stack. */
const MAX_NESTING = 60;

export abstract class ExpressionBuilder {
  protected nesting = 0;
  private globalReaders: Map<string, Reader> | undefined = undefined;

  constructor(
    protected readonly run: Evaluation,
    protected readonly cell: EnvCell,
    protected readonly node: FunctionNode,
  ) {}

  protected abstract closure(node: FunctionNode): Reader<LuaFunction>;

  protected nest(): void {
    if (++this.nesting > MAX_NESTING) throw RESTART;
  }

  protected value(e: Expression): Reader {
    this.nest();
    const read = this.build(e);
    this.nesting--;
    return read;
  }

  private build(e: Expression): Reader {
    switch (e.kind) {
      case 'local':
      case 'upvalue':
        return this.variable(e.variable);
      case 'string':
        return constant(ownString(e.value));
      case 'number':
        return constant(e.value);
      case 'nil':
        return constant(undefined);
      case 'true':
      case 'false':
        return constant(e.kind === 'true');
      case 'global':
        return this.global(e.name);
      case 'index':
        return e.key.kind === 'string'
          ? this.field(this.value(e.object), e.key.value)
          : this.operation(index, this.operand(e.object, [e.key]), this.value(e.key));
      case 'call':
      case 'vararg':
        return firstOf(this.results(e));
      case 'binary':
        return this.binary(e);
      case 'and':
      case 'or':
        return shortCircuit(e.kind === 'and', this.value(e.left), this.value(e.right));
      case 'unary':
        return this.unary(e);
      case 'paren':
        return this.value(e.inner);
      case 'table':
        return this.table(e);
      case 'function':
        return this.closure(e.node);
    }
  }

  /**
   * PUC Lua reads a local only when it applies the operator. That is left to compiled code if the
   * operands that are evaluated `later` might change it.
   */
  protected operand(e: Expression, later: readonly Expression[]): Reader {
    if (isSharedLocal(e) && !later.every(isLoaded)) throw RESTART;
    return this.value(e);
  }

  protected globals(): Reader {
    return constant(this.cell.env);
  }

  private global(name: string): Reader {
    this.globalReaders ??= new Map();
    return this.globalReaders.getOrInsertComputed(name, () => this.field(this.globals(), name));
  }

  /** The box of a captured variable. */
  protected box(variable: Variable): Reader<Box> {
    const { register } = variable;
    if (variable.owner === this.node) return (frame) => frame.locals[register] as Box;
    const at = [...this.node.upvalues].indexOf(variable);
    return (frame) => frame.upvalues[at];
  }

  private variable(variable: Variable): Reader {
    const { register } = variable;
    if (!variable.isCaptured) return (frame) => frame.locals[register] as LuaValue;
    const box = this.box(variable);
    return (frame) => box(frame).value;
  }

  private field(object: Reader, name: string): Reader {
    const { run } = this;
    const cache = new FieldCache(name);
    return (frame) => field(run, object(frame), cache);
  }

  private binary({ left, operator, right }: Binary): Reader {
    const a = operator === '..' ? this.value(left) : this.operand(left, [right]);
    return this.operation(BINARY[operator], a, this.value(right));
  }

  private operation(apply: typeof index, a: Reader, b: Reader): Reader {
    const { run } = this;
    return (frame) => apply(run, a(frame), b(frame));
  }

  private unary(e: Unary): Reader {
    const { run } = this;
    const apply = UNARY[e.operator];
    const operand = this.value(e.operand);
    return (frame) => apply(run, operand(frame));
  }

  /** All values of an expression. */
  protected results(e: Expression): Reader<Results> {
    if (e.kind === 'vararg') return (frame) => frame.varargs;
    return e.kind === 'call' ? this.call(e) : this.value(e);
  }

  /** An expression list as a new array. The last expression may expand to multiple values. */
  protected values(all: readonly Expression[]): Reader<LuaValue[]> {
    const last = all[all.length - 1];
    const rest = isMulti(last) ? this.results(last) : undefined;
    const fixed = (rest === undefined ? all : all.slice(0, -1)).map(this.value, this);
    return (frame) => {
      const values: LuaValue[] = new Array(fixed.length);
      for (let i = 0; i < fixed.length; i++) values[i] = fixed[i](frame);
      return rest === undefined ? values : values.concat(rest(frame));
    };
  }

  private call(e: Call): Reader<Results> {
    const { run } = this;
    const { kind, name, title } = describeCall(e);
    const site = new Site(this.cell.chunk!, e.line, title, '', kind, name, false);
    this.nest();
    const callee = this.value(e.callee);
    const args = this.values(e.args);
    this.nesting--;
    if (e.method === undefined) return (frame) => run.call(callee(frame), args(frame), site);
    const cache = new FieldCache(e.method);
    return (frame) => {
      const object = callee(frame);
      return run.call(field(run, object, cache), [object, ...args(frame)], site);
    };
  }

  private table(e: TableNode): Reader {
    const { rt } = this.run;
    if (e.items.length === 0) return () => newTable(rt);
    const keys = recordKeys(e);
    if (keys === undefined) return this.mixedTable(e);
    const record = new Record(keys);
    const values = e.items.map(({ value }) => this.value(value));
    return (frame) =>
      makeRecord(
        rt,
        record,
        values.map((value) => value(frame)),
      );
  }

  private mixedTable(e: TableNode): Reader {
    const { rt } = this.run;
    const { arraySize, hashSize, tail } = tableLayout(e);
    const items = (tail === undefined ? e.items : e.items.slice(0, -1)).map(({ key, value }) => ({
      key: key && this.operand(key, [value]),
      value: this.value(value),
    }));
    const rest = tail && this.results(tail);
    return (frame) => {
      const table = sizedTable(rt, arraySize, hashSize);
      let pending: LuaValue[] = [];
      let stored = 0;
      for (let i = 0; i < items.length; i++) {
        const { key, value } = items[i];
        if (key !== undefined) setItem(rt, table, key(frame), value(frame), UNKNOWN);
        else {
          if (pending.length === ITEMS_PER_FLUSH) {
            setItems(rt, table, stored, pending);
            stored += ITEMS_PER_FLUSH;
            pending = [];
          }
          pending.push(value(frame));
        }
      }
      if (rest !== undefined) pending = pending.concat(list(rest(frame)));
      setItems(rt, table, stored, pending, rest !== undefined);
      rt.budget -= items.length;
      return table;
    };
  }
}

export function constant(value: LuaValue): Reader {
  return () => value;
}

function firstOf(results: Reader<Results>): Reader {
  return (frame) => first(results(frame));
}

function shortCircuit(isAnd: boolean, left: Reader, right: Reader): Reader {
  return (frame) => {
    const value = left(frame);
    return isTrue(value) === isAnd ? right(frame) : value;
  };
}
