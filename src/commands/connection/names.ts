/** Validation of client names, which must not break the line format of CLIENT LIST. */
import { ReplyError } from '../../resp/reply-error.js';

const BAD_NAME = new ReplyError(
  'ERR Client names cannot contain spaces, newlines or special characters.',
);
/** Redis validates a C string, so anything after a NUL byte is ignored. */
const PRINTABLE = /^[!-~]*(?:\0|$)/;

/** Whether a latin1 string is valid as a field value in CLIENT LIST. */
export function isPrintableWord(text: string): boolean {
  return PRINTABLE.test(text);
}

/** @throws ReplyError if the name is invalid. The empty name is valid and clears the name. */
export function checkName(name: string): void {
  if (!isPrintableWord(name)) throw BAD_NAME;
}
