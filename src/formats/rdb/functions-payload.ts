/**
 * The payload of FUNCTION DUMP: libraries encoded as in an RDB file, followed by the footer of a
 * DUMP payload.
 *
 *     { opcode 245 | code } … | version: 2 | crc64: 8 |
 *
 * The footer names RDB version 10, the first that has functions.
 */
import { ChunkWriter } from './chunk-writer.js';
import { RdbFault } from './fault.js';
import { FileWriter } from './file-writer.js';
import { RdbOpcode, RdbVersion } from './format.js';
import { RdbInput, StringSlot } from './input.js';
import { FOOTER_BYTES, sealPayload } from './payload.js';

/** @param libraries the source code of each library */
export function writeFunctions(libraries: Iterable<Uint8Array>, compresses: boolean): Buffer {
  const out = new ChunkWriter(compresses);
  const file = new FileWriter(out);
  for (const code of libraries) file.functions(code);
  return sealPayload(out, RdbVersion.Listpacks);
}

/**
 * Reads the libraries from a payload whose footer has been verified.
 * @returns their source code, or Redis's error message
 */
export function readFunctions(payload: Uint8Array): Buffer[] | string {
  const input = RdbInput.of(payload, 0, payload.length - FOOTER_BYTES);
  const slot = new StringSlot();
  const found: Buffer[] = [];
  while (input.available > 0) {
    const opcode = input.byte();
    if (opcode === RdbOpcode.FunctionPreGa) return 'Pre-GA function format not supported';
    if (opcode !== RdbOpcode.Function2) return 'given type is not a function';
    try {
      input.string(slot);
    } catch (error) {
      if (error instanceof RdbFault) return 'Failed loading library payload';
      throw error;
    }
    found.push(Buffer.from(slot.view()));
  }
  return found;
}
