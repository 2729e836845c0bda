/**
 * `--pipe`: sends standard input to the server as it is, and counts the replies. An ECHO of a random
 * marker follows the input; its reply is the last one.
 */
import { randomBytes } from 'node:crypto';
import { clearTimeout, setTimeout } from '../../../platform/timers.js';
import { systemErrorText } from '../../../text/system-error.js';
import { UsageError } from '../../usage-error.js';
import type { ToolContext } from './tool.js';

const MARKER_BYTES = 20;

export async function pipe({ link, options, socket, stdio }: ToolContext): Promise<number> {
  const { stderr, stdin, stdout } = stdio;
  const { pipeTimeoutSeconds } = options;
  const marker = randomBytes(MARKER_BYTES);
  let [errors, replies] = [0, 0];
  let timer: NodeJS.Timeout | undefined;
  try {
    await new Promise<void>((resolve, reject) => {
      link.onClose = reject;
      link.onMessage = (reply) => {
        timer?.refresh();
        if (reply.type === 'string' && reply.bytes.equals(marker)) {
          stdout.write('Last reply received from server.\n');
          return resolve();
        }
        if (reply.type !== 'push') replies++;
        if (reply.type !== 'error') return;
        errors++;
        stderr.write(`${reply.bytes}\n`);
      };
      const giveUp = () => {
        stderr.write(`No replies for ${pipeTimeoutSeconds} seconds: exiting.\n`);
        errors++;
        resolve();
      };
      stdin.on('error', (error) =>
        reject(new UsageError(`Error reading from stdin: ${systemErrorText(error)}`)),
      );
      stdin.on('end', () => {
        // Ends a last inline command that has no line ending.
        socket.write('\r\n');
        link.send(['ECHO', marker]);
        stdout.write('All data transferred. Waiting for the last reply...\n');
        if (pipeTimeoutSeconds > 0) timer = setTimeout(giveUp, pipeTimeoutSeconds * 1000);
      });
      stdin.pipe(socket, { end: false });
    });
  } finally {
    clearTimeout(timer);
    stdin.destroy();
  }
  stdout.write(`errors: ${errors}, replies: ${replies}\n`);
  return errors === 0 ? 0 : 1;
}
