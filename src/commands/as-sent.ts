/**
 * The running command's arguments, for propagating it in modified form or when it changed nothing.
 */
import type { Call } from '../server/api/call.js';

/** The buffers are views of the request and are valid only during the command. */
export function asSent({ args }: Call): Buffer[] {
  return Array.from({ length: args.count }, (_, i) => args.view(i));
}
