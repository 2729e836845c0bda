/**
 * Resolves names to locals, upvalues or globals during parsing, and enforces PUC Lua's limits on
 * variables.
 */
import type { LuaError } from '../value.js';
import type { FunctionNode, Variable } from './tree.js';

const MAX_LOCALS = 200;
const MAX_UPVALUES = 60;
const MAX_REGISTERS = 250;

interface Level {
  readonly parent: Level | undefined;
  readonly node: FunctionNode;
  readonly variables: Variable[];
  /** For each of them, the variable of the same name that it hides. */
  readonly hidden: (Variable | undefined)[];
  /** For each open block, the length of `variables` when it was opened. */
  readonly blocks: number[];
}

export class Scopes {
  private top: Level = undefined!;
  private readonly byName = new Map<string, Variable | undefined>();
  private count = 0;

  /** @param fail creates a syntax error from a message */
  constructor(private readonly fail: (message: string) => LuaError) {}

  get current(): FunctionNode {
    return this.top.node;
  }

  openFunction(line: number): FunctionNode {
    const parent = this.top?.node;
    if (parent !== undefined) parent.hasFunctions = true;
    const node: FunctionNode = {
      parent,
      parameters: [],
      upvalues: new Set(),
      line,
      endLine: line,
      registers: 0,
      isVararg: false,
      arg: undefined,
      usesVararg: false,
      hasFunctions: false,
      hasLoops: false,
      body: [],
    };
    this.top = { parent: this.top, node, variables: [], hidden: [], blocks: [] };
    return node;
  }

  closeFunction(): void {
    this.close();
    this.top = this.top.parent!;
  }

  open(): void {
    this.top.blocks.push(this.top.variables.length);
  }

  close(): void {
    const { blocks, hidden, variables } = this.top;
    const kept = blocks.pop() ?? 0;
    while (variables.length > kept) this.byName.set(variables.pop()!.name, hidden.pop());
  }

  markLoop(): void {
    this.current.hasLoops = true;
  }

  declare(name: string): Variable {
    const owner = this.current;
    const id = ++this.count;
    const variable = {
      name,
      id,
      owner,
      register: this.top.variables.length,
      isCaptured: false,
      isAssigned: false,
      isAssignedAsUpvalue: false,
      isUsed: false,
      isNumber: false,
    };
    this.checkRoom(1);
    owner.registers = Math.max(owner.registers, this.top.variables.push(variable));
    this.top.hidden.push(this.byName.get(name));
    this.byName.set(name, variable);
    return variable;
  }

  /** Declares a loop's hidden control variables, which count toward the limit. */
  reserve(count: number): void {
    for (let i = 0; i < count; i++) this.declare('(for)');
  }

  /** @throws LuaError if this many more locals would exceed the function's limit */
  checkRoom(more: number): void {
    if (this.top.variables.length + more > MAX_LOCALS) {
      throw this.limitError(MAX_LOCALS, 'local variables');
    }
  }

  checkRegisters(more: number): void {
    if (this.top.variables.length + more + 1 > MAX_REGISTERS) {
      throw this.fail('function or expression too complex');
    }
  }

  limitError(limit: number, what: string, { line } = this.current): LuaError {
    const where = line === 0 ? 'main function' : `function at line ${line}`;
    return this.fail(`${where} has more than ${limit} ${what}`);
  }

  find(name: string): Variable | undefined {
    const variable = this.byName.get(name);
    if (variable === undefined) return undefined;
    variable.isUsed = true;
    if (variable.owner !== this.top.node) this.capture(variable, this.top.node);
    return variable;
  }

  /** Makes it an upvalue of a function, after those between that and its owner. */
  private capture(variable: Variable, node: FunctionNode): void {
    if (node.parent !== variable.owner) this.capture(variable, node.parent!);
    variable.isCaptured = true;
    if (node.upvalues.add(variable).size > MAX_UPVALUES)
      throw this.limitError(MAX_UPVALUES, 'upvalues', node);
  }
}
