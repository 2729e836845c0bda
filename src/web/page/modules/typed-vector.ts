/** Converts a vector that the user has typed to the binary form that VSIM and FT.SEARCH take. */
import { base64url } from '../parts.js';

/** The typed array for each component type. */
export const COMPONENT_TYPES = {
  FLOAT32: Float32Array,
  FLOAT64: Float64Array,
  INT8: Int8Array,
  UINT8: Uint8Array,
};

/** The vector is sent in a URL, and the server accepts 16 KiB of request headers. */
const MAX_BYTES = 10 * 1024;

/**
 * @param text numbers separated by commas or spaces, with optional brackets
 * @returns the bytes in base64url
 * @throws Error if the text is not such a vector
 */
export function encodeVector(
  text: string,
  dimensions: number,
  type: keyof typeof COMPONENT_TYPES,
): string {
  const parts = text.split(/[\s,[\]]+/).filter(Boolean);
  const vector = new COMPONENT_TYPES[type](parts.map(Number));
  const isValid = (part: string, i: number) =>
    type.startsWith('FLOAT') ? Number.isFinite(vector[i]) : vector[i] === Number(part);
  const invalid = parts.find((part, i) => !isValid(part, i));
  if (invalid !== undefined) throw new Error(`"${invalid}" is not a ${type} number.`);
  if (parts.length !== dimensions)
    throw new Error(`The vector needs ${dimensions} numbers, but has ${parts.length}.`);
  if (vector.byteLength > MAX_BYTES) {
    const most = MAX_BYTES / vector.BYTES_PER_ELEMENT;
    throw new Error(`The web UI accepts typed vectors of up to ${most} dimensions.`);
  }
  return base64url(new Uint8Array(vector.buffer));
}
