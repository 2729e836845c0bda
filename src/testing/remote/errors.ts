/**
 * Carries errors from a host to its caller, with their names and codes. A message between threads or processes
 * has all their fields, so they get their classes back. An error reply of RESPD has only the name and the code,
 * in its text, unless it is another command's error:
 *
 *     RESPD [<name>[ (<code>)]: ]<message>
 */
import { ConfigError } from '../../server/config/config-error.js';
import { CommandError } from '../../server/network/link.js';
import { ListenError, LoadError, TlsConfigError } from '../../server/startup-errors.js';

export interface ErrorFields {
  readonly name: string;
  readonly message: string;
  readonly code?: string;
}

type Classes = Readonly<Record<string, new (...args: never[]) => Error>>;

/** The errors that have no fields of their own. */
const PLAIN: Classes = { TypeError, RangeError };
const ALL: Classes = { ...PLAIN, ConfigError, ListenError, LoadError, TlsConfigError };
const REPLY = /^RESPD (?:(\w+Error|Error(?= \())(?: \((\w+)\))?: )?(.*)/s;

export function describeError(error: Error): ErrorFields {
  return { ...error, name: error.name, message: error.message };
}

export function reviveError(fields: ErrorFields): Error {
  return errorWith(fields, ALL[fields.name]);
}

export function errorText({ code, message, name }: ErrorFields): string {
  const line = message.replace(/[\r\n]+/g, ' ');
  if (name === 'CommandError') return line;
  if (code) return `RESPD ${name} (${code}): ${line}`;
  return name === 'Error' ? `RESPD ${line}` : `RESPD ${name}: ${line}`;
}

export function errorOfText(text: string): Error {
  const [, name = 'Error', code, message] = REPLY.exec(text) ?? [];
  if (message === undefined) return new CommandError(text);
  return errorWith({ name, message, ...(code && { code }) }, PLAIN[name]);
}

/** Runs the constructor of Error, because that of `type` would compose the message again. */
function errorWith({ message, ...fields }: ErrorFields, type: Classes[string] = Error): Error {
  return Object.assign(Reflect.construct(Error, [message], type), fields);
}
