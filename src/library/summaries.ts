/**
 * What `console.log` shows of the library's objects. By default it would show hundreds of lines of internals,
 * including passwords. The methods are not enumerable, so copies and comparisons of an object ignore them.
 */
import { type InspectOptions, inspect } from 'node:util';
import type { Addresses } from './addresses.js';

/** The two places where addresses.ts puts the password, which it encodes. */
const URL_PASSWORD = /(?<=^rediss?:\/\/default:)[^@]+|(?<=\?password=)[^?]+$/;

/** Makes `console.log` show `name` and the current result of `fields`. @returns `target` */
export function inspectAs<T extends object>(target: T, name: string, fields: () => object): T {
  const value = (_depth: number, options: InspectOptions) =>
    `${name} ${inspect(fields(), options)}`;
  return Object.defineProperty(target, inspect.custom, { value, configurable: true });
}

/** Like `inspectAs`, for an object with circular references. Loggers and the diffs of test runners use `toJSON`. */
export function summarizeAs(target: object, name: string, fields: () => object): void {
  inspectAs(target, name, fields);
  Object.defineProperty(target, 'toJSON', { value: fields, configurable: true, writable: true });
}

/** The URL without its password, and the other ports that are open. */
export function shownAddresses({ httpPort, tlsPort, url }: Addresses): Partial<Addresses> {
  return {
    url: url.replace(URL_PASSWORD, '***'),
    ...(tlsPort !== 0 && { tlsPort }),
    ...(httpPort !== 0 && { httpPort }),
  };
}
