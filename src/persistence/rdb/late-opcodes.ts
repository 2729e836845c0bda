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
    if (context.isValkey) throw input.fault(`unknown type or opcode ${opcode}`);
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
