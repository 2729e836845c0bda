/** The arguments with which `respd doctor` and `respd restore` name a server. The client parses them. */
import { parseAddress } from '../../cluster/nodes-table.js';
import { DESCRIPTOR_VARIABLE } from '../../testing/remote/descriptor.js';
import { UsageError } from '../usage-error.js';
import { type ClientOptions, parseClientOptions } from './client-options.js';

const FLAG = /^-([46]|-(askpass|no-auth-warning|tls|insecure|help))$/;
const OPTION =
  /^-([uhpstan]|-(url|host|port|pass|user|name|cacert|cacertdir|cert|key|sni|tls-ciphers|tls-ciphersuites))$/;

/**
 * Turns a connection option, a URL or HOST:PORT into arguments of the client.
 * @param rest the arguments after `arg`, from which an option's value is removed
 * @throws UsageError for any other argument
 */
export function connectionArguments(arg: string, rest: string[], program: string): string[] {
  if (FLAG.test(arg)) return [arg];
  if (OPTION.test(arg)) return [arg, ...rest.splice(0, 1)];
  if (/^\w+:\/\//.test(arg)) return ['-u', arg];
  const address = arg.startsWith('-') ? undefined : parseAddress(arg);
  if (address) return ['-h', address.host || '127.0.0.1', '-p', String(address.port)];
  throw new UsageError(`"${arg}" is not an option, a URL or HOST:PORT. See ${program} --help.`);
}

/** Without an address, they lead to the server of `respd run`, if there is one. @throws UsageError */
export function connectionOptions(args: readonly string[], env: NodeJS.ProcessEnv): ClientOptions {
  const server = env[DESCRIPTOR_VARIABLE];
  return { ...parseClientOptions(args, 'respd cli', server && JSON.parse(server)), protocol: 2 };
}

/** Removes an option's value from the arguments after it. @throws UsageError */
export function takeValue(option: string, rest: string[]): string {
  if (rest.length === 0) throw new UsageError(`${option} needs a value.`);
  return rest.shift()!;
}
