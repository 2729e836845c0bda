/** The environment variables that give application code the address of a server. */
import { URL } from 'node:url';

/** An undefined value stands for a variable that must not be set. */
export type Variables = Readonly<Record<string, string | undefined>>;

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

export type Address = HostAndPort | { readonly path: string };

export const DEFAULT_PORT = 6379;

export function isLocalHost(host: string): boolean {
  return ['localhost', '127.0.0.1', '::1', '0.0.0.0'].includes(host.toLowerCase());
}

/** @param url the `url` of a server */
export function addressOf(url: string): Address {
  if (url.startsWith('unix://'))
    return { path: url.slice('unix://'.length).replace(/\?password=.*/, '') };
  const { hostname, port } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || DEFAULT_PORT) };
}

/** @param url the `url` of a server */
export function variablesOf(url: string): Variables {
  const address = addressOf(url);
  const isTcp = 'host' in address;
  const password = (isTcp ? /\/\/\w*:(.*)@/ : /\?password=(.*)/).exec(url)?.[1];
  return {
    REDIS_URL: url,
    REDIS_HOST: isTcp ? address.host : undefined,
    REDIS_PORT: isTcp ? String(address.port) : undefined,
    REDIS_PASSWORD: password && decodeURIComponent(password),
  };
}

/** Also deletes the undefined variables, whose old values would describe another server. */
export function setVariables(
  variables: Variables,
  env: Record<string, unknown> = process.env,
): void {
  for (const [name, value] of Object.entries(variables)) {
    if (value === undefined) delete env[name];
    else env[name] = value;
  }
}
