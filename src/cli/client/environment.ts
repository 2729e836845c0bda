/** Completes the client's options from environment variables and the terminal. */
import type { ClientOptions } from './client-options.js';
import { askPassword, type Stdio } from './stdio.js';

const PASSWORD_WARNING =
  "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.\n";

export async function applyEnvironment(options: ClientOptions, stdio: Stdio): Promise<void> {
  const { password, program, warnsOfPassword } = options;
  const variable = (name: string) =>
    (program === 'valkey-cli' ? stdio.env[`VALKEYCLI_${name}`] : undefined) ??
    stdio.env[`REDISCLI_${name}`];
  if (password !== undefined && warnsOfPassword && program !== 'respd cli')
    stdio.stderr.write(PASSWORD_WARNING);
  options.password = options.asksPassword
    ? await askPassword(stdio)
    : (password ?? variable('AUTH'));
  options.cluster.isConfirmed ||= variable('CLUSTER_YES') === '1';
  options.format ??= stdio.stdout.isTTY ? 'readable' : 'raw';
}
