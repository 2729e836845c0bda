/**
 * Reads the RDB opcodes that were added after the Valkey fork, whose meaning depends on which
 * server wrote the file.
 */

import { RdbOpcode } from './format.js';
import type { RdbInput } from './input.js';
import type { LoadContext } from './load-context.js';
import { skipModulePart } from './load-module.js';
import { readTemplate } from './load-template.js';

const META_CLASS_BYTES = 4;
/** Only in the file that a Valkey replica has received. respd does not ask for such a sync. */
const INLINE_COMMANDS =
  'the data has the inline commands of a forkless full sync, which respd does not support. Run ' +
  'SAVE, or BGREWRITEAOF for an AOF, on the Valkey replica that has received it';

/**
 * Reads an opcode's operands. @returns a description of the data, if it is dropped @throws SHORT,
 * RdbFault
 */
export function readLateOpcode(
  opcode: number,
  input: RdbInput,
  context: LoadContext,
): string | undefined {
  if (opcode === RdbOpcode.HashTemplate) {
    if (context.isValkey) throw input.unsupported(INLINE_COMMANDS);
    readTemplate(input, context);
    return undefined;
  }
  if (context.isValkey) {
    input.string(context.first);
    for (let left = 2 * input.elements(2); left > 0; left--) input.words();
    return 'the state of an unfinished slot import (its keys are loaded)';
  }
  for (let left = input.elements(META_CLASS_BYTES); left > 0; left--) {
    input.take(META_CLASS_BYTES);
    while (skipModulePart(input, context));
  }
  return 'module metadata of keys (the keys are loaded)';
}
