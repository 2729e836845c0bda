/**
 * Evaluates VSIM's FILTER: an expression over the fields of an element's attribute, which is parsed
 * as a JSON object.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import { isTrue, type Value } from './filter-operators.js';
import { parseFilter, type Step } from './filter-parser.js';

/**
 * The limit for one element, whose evaluation cannot be interrupted. The unit is that of
 * SLICE_WORK.
 */
const MAX_WORK = 4_000_000;
const JSON_BYTE_WORK = 15;
const STEP_WORK = 40;
const TOO_MUCH = new ReplyError(
  'ERR FILTER takes too long for one element: shorten the expression or the attribute',
);

const ESCAPES = /(?:\\u(?!00[0-7])[\da-fA-F]{4})+|\\./g;

export class Filter {
  private readonly steps: readonly Step[];
  private work = 0;

  constructor(expression: string) {
    this.steps = parseFilter(expression);
  }

  /**
   * False if a field is missing or is an object, whatever the rest of the expression says. @param
   * attribute latin1
   */
  accepts(attribute: string): boolean {
    if (attribute === '') return false;
    this.work = 0;
    const stack: Value[] = [];
    let fields: Record<string, unknown> | undefined;
    for (const step of this.steps) {
      let value: unknown;
      if ('value' in step) value = step.value;
      else if ('field' in step) {
        fields ??= this.fieldsOf(attribute);
        value = fields[step.field];
      } else {
        const right = step.isUnary ? null : stack.pop()!;
        value = step.apply(stack.pop()!, right);
      }
      if (!isValue(value)) return false;
      this.charge(workOn(value));
      stack.push(value);
    }
    return isTrue(stack[0]);
  }

  /** Returns the work spent on the last element, and resets it. */
  takeWork(): number {
    const { work } = this;
    this.work = 0;
    return work;
  }

  private fieldsOf(attribute: string): Record<string, unknown> {
    this.charge(attribute.length * JSON_BYTE_WORK);
    if (!/^\s*\{/.test(attribute)) return {};
    try {
      return JSON.parse(attribute.includes('\\u') ? attribute.replace(ESCAPES, asUtf8) : attribute);
    } catch {
      // An exception takes about as long as a hundred steps.
      this.work += 100 * STEP_WORK;
      return {};
    }
  }

  private charge(work: number): void {
    this.work += work;
    if (this.work > MAX_WORK) throw TOO_MUCH;
  }
}

/**
 * Strings are compared as UTF-8 bytes, so an escape such as `\u00e9` must be converted to those.
 */
function asUtf8(escaped: string): string {
  return escaped.length === 2
    ? escaped
    : Buffer.from(JSON.parse(`"${escaped}"`)).toString('latin1');
}

function isValue(value: unknown): value is Value {
  if (Array.isArray(value)) return value.every((item) => isScalar(item) || Array.isArray(item));
  return isScalar(value);
}

function isScalar(value: unknown): boolean {
  return (
    value === null ||
    typeof value === 'number' ||
    typeof value === 'string' ||
    typeof value === 'boolean'
  );
}

function workOn(value: Value): number {
  if (Array.isArray(value)) return STEP_WORK * (1 + value.length);
  return STEP_WORK + (typeof value === 'string' ? value.length : 0);
}
