/**
 * Carries errors from a host to its caller, with their names and codes. A message between threads or processes
 * has their fields. An error reply of RESPD has them in its text, unless it is another command's error:
 *
 *     RESPD [<name>[ (<code>)]: ]<message>
 */
import { CommandError } from '../../server/network/link.js';

export interface ErrorFields {
  readonly name: string;
  readonly message: string;
  readonly code?: string;
}

const CLASSES: Readonly<Record<string, ErrorConstructor>> = { TypeError, RangeError };
const REPLY = /^RESPD (?:(\w+Error)(?: \((\w+)\))?: )?(.*)/s;

export function describeError(error: Error): ErrorFields {
  return { ...error, name: error.name, message: error.message };
}

export function reviveError({ message, ...fields }: ErrorFields): Error {
  return Object.assign(new (CLASSES[fields.name] ?? Error)(message), fields);
}

export function errorText({ code, message, name }: ErrorFields): string {
  const line = message.replace(/[\r\n]+/g, ' ');
  if (name === 'CommandError') return line;
  return name === 'Error' ? `RESPD ${line}` : `RESPD ${name}${code ? ` (${code})` : ''}: ${line}`;
}

export function errorOfText(text: string): Error {
  const [, name = 'Error', code, message] = REPLY.exec(text) ?? [];
  if (message === undefined) return new CommandError(text);
  return reviveError({ name, message, ...(code && { code }) });
}
