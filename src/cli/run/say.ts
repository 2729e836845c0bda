/** Prints respd's own messages on standard error, whose mode it leaves to the command. */
import { LogOutput } from '../../server/log/log-output.js';

let output: LogOutput | undefined;

export function say(message: string): void {
  if (output === undefined) {
    output = new LogOutput('', say, true);
    process.on('exit', () => output!.finish());
  }
  output.write(`respd: ${message}\n`);
}
