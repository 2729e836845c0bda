/** The types of msgpackr's decoder, which static-files.ts serves in this file's place. */
export { addExtension, Unpackr } from 'msgpackr/unpack';
