/**
 * Enforces `enable-debug-command` and `enable-module-command`, which allow their command to no
 * client, to all, or only to local ones.
 */
import { Refusal } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';

/**
 * @param name the command's name in uppercase
 * @throws Refusal unless `directive` allows this client
 */
export function requireAllowed(
  { client, server }: Call,
  name: string,
  directive: 'enable-debug-command' | 'enable-module-command',
): void {
  const who = server.config.values[directive];
  if (who === 'yes' || (who === 'local' && client.isLocal)) return;
  throw new Refusal(
    `ERR ${name} command not allowed. If the ${directive} option is set to "local", you can run it ` +
      'from a local connection, otherwise you need to set this option in the configuration file, ' +
      'and then restart the server.',
  );
}
