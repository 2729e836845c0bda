/**
 * Loads the hash templates of Redis 8.10, which store the field names shared by many hashes only
 * once. respd converts these hashes to plain ones. The layouts, by RDB type:
 *
 *     29   fields  listpack: any number, values          fields:   0 listpack  |  1 count names
 *     30           listpack: template's number, values
 *     31   fields  values
 *     32           template's number  values
 */

import { checkListpack } from './check-listpack.js';
import { RdbType } from './format.js';
import type { RdbInput } from './input.js';
import type { LoadContext } from './load-context.js';
import { HashLoader } from './load-hash.js';

const FieldsForm = { Listpack: 0, Strings: 1 } as const;

/** Reads the operands of RdbOpcode.HashTemplate. */
export function readTemplate(input: RdbInput, context: LoadContext): void {
  const number = input.count();
  const fields = readStrings(input, context);
  if (context.templates.has(number)) throw input.fault(`duplicate hash template ${number}`);
  context.templates.set(number, fields);
}

export class TemplateHashLoader extends HashLoader {
  private fields: readonly Buffer[] = [];
  private packed: Buffer[] | undefined = undefined;

  constructor(
    private readonly type: number,
    context: LoadContext,
  ) {
    super(context);
  }

  protected override readCount(input: RdbInput): number {
    const { context, type } = this;
    const hasFields = type === RdbType.HashTemplate || type === RdbType.HashTemplateListpack;
    let fields: readonly Buffer[] | undefined = hasFields ? readFields(input, context) : undefined;
    if (type === RdbType.HashTemplateRef) fields = context.templates.get(input.count());
    else if (type !== RdbType.HashTemplate) {
      this.packed = readPacked(input, context);
      const number = Number(this.packed.shift()?.toString());
      fields ??= context.templates.get(number);
    }
    if (fields === undefined) throw input.fault('unknown hash template');
    if (this.packed !== undefined && this.packed.length !== fields.length)
      throw input.fault('the number of hash values does not match the template');
    this.fields = fields;
    return fields.length;
  }

  protected override readPair(input: RdbInput): void {
    const { first, second } = this.context;
    const field = this.fields.at(-this.left)!;
    const value = this.packed?.at(-this.left);
    first.set(field, 0, field.length);
    if (value === undefined) input.string(second);
    else second.set(value, 0, value.length);
  }
}

function readFields(input: RdbInput, context: LoadContext): Buffer[] {
  const form = input.count();
  if (form === FieldsForm.Listpack) return readPacked(input, context);
  if (form === FieldsForm.Strings) return readStrings(input, context);
  throw input.fault(`unknown hash template format ${form}`);
}

function readStrings(input: RdbInput, { first }: LoadContext): Buffer[] {
  const strings: Buffer[] = [];
  for (let left = input.elements(1); left > 0; left--) {
    input.string(first);
    strings.push(Buffer.from(first.view()));
  }
  return strings;
}

function readPacked(input: RdbInput, context: LoadContext): Buffer[] {
  context.readListpack(input, context.first);
  const { buf, off, len } = context.first;
  if (checkListpack(buf, off, len) < 0) throw input.fault('Hash listpack integrity check failed.');
  return context.listpack(buf, off, len).copies();
}
