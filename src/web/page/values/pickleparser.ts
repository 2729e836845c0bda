/** The library itself, for types and tests. static-files.ts serves its code in this file's place. */
export { BufferReader, Parser } from 'pickleparser';
