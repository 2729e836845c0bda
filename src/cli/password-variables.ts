/**
 * Warns if the environment holds a password for a server that has none. Bitnami's and other images
 * apply such variables. The official images do not, and neither does respd.
 */
import type { Server } from '../app/server.js';

const SERVER_PASSWORD = /^(?:REDIS|VALKEY)_(?:PASSWORD|PASS|REQUIREPASS)(?:_FILE)?$/;
/** For a Sentinel, REDIS_PASSWORD is the password of the servers that it monitors. */
const SENTINEL_PASSWORD = /^(?:REDIS|VALKEY)_SENTINEL_PASSWORD(?:_FILE)?$/;
/** Variables with options. Only an entrypoint reads them, and a container's command can bypass it. */
const OPTIONS = /^(?:REDIS_ARGS|(?:REDIS|VALKEY)_EXTRA_FLAGS)$/;
const PASSWORD_OPTION = /(?:^|\s)--requirepass(?:-file)?\s+\S/;

/** Call it after the ACL users are loaded. The warning names a variable, never its value. */
export function unusedPasswordWarning({ acl, mode }: Server): string | undefined {
  if (!acl.hasNoPassword) return undefined;
  const isSentinel = mode === 'sentinel';
  const given = Object.keys(process.env).filter((name) => process.env[name]);
  const password = given.find((name) =>
    (isSentinel ? SENTINEL_PASSWORD : SERVER_PASSWORD).test(name),
  );
  const options = given.find(
    (name) => !isSentinel && OPTIONS.test(name) && PASSWORD_OPTION.test(process.env[name]!),
  );
  if (password === undefined && options === undefined) return undefined;
  const fact = password
    ? `${password} is set, but respd does not read it, and this server has no password.`
    : `${options} contains a password, but this server has none.`;
  // The rules of a restricted default user override requirepass.
  const cure = !acl.defaultUser.isAdministrator
    ? "Give the default user a password in its ACL rules: replace 'nopass' with '>password'."
    : `Add ${optionFor(password)} to the server's command.`;
  return `WARNING: ${fact} ${cure}`;
}

function optionFor(variable: string | undefined): string {
  if (variable === undefined) return '--requirepass';
  return `--requirepass${variable.endsWith('_FILE') ? '-file' : ''} "$${variable}"`;
}
