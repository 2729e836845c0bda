/** `respd cli`: a command-line client for machines without redis-cli. */
import { createInterface } from 'node:readline';
import type { TypedReply } from '../../resp/reply-tagger.js';
import { jsonReply, rawValues, readableReply } from '../../resp/reply-text.js';
import { CommandError } from '../../server/network/link.js';
import { splitArgs } from '../../text/quote.js';
import { UsageError } from '../usage-error.js';
import { CLIENT_HELP, type ClientOptions, parseClientOptions } from './client-options.js';
import { failureText, Session } from './session.js';
import { converse } from './terminal.js';

const LINE_END = Buffer.from('\n');

/** @returns the exit status @throws UsageError */
export async function runClient(args: readonly string[]): Promise<number> {
  const { env, stdin, stdout } = process;
  const options = parseClientOptions(args, env['REDISCLI_AUTH']);
  if (options.wantsHelp) {
    stdout.write(CLIENT_HELP);
    return 0;
  }
  // EPIPE is normal, as in `respd cli MONITOR | head`.
  stdout.on('error', ({ code }) => process.exit(code === 'EPIPE' ? 0 : 1));
  const { command, format = stdout.isTTY ? 'readable' : 'raw' } = options;
  const session = new Session(options, (reply, request) => show(format, reply, request));
  try {
    if (command.length > 0)
      return (await session.run(command.map((word) => Buffer.from(word)))) ? 0 : 1;
    if (!stdin.isTTY) return await runPiped(session);
    await (await session.connected()).request(['PING']);
    await converse(session, (line) => runLine(session, Buffer.from(line)));
    return 0;
  } catch (error) {
    throw error instanceof CommandError ? new UsageError(failureText(session, error)) : error;
  } finally {
    session.close();
    stdin.destroy();
  }
}

/** Runs each line as it arrives, without changing its bytes. */
async function runPiped(session: Session): Promise<number> {
  const input = process.stdin.setEncoding('latin1');
  let status = 0;
  for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
    if (/^(\xff\xfe|\xfe\xff)/.test(line) || line.slice(0, 2).includes('\0')) {
      throw new UsageError('The input is UTF-16. Save it as UTF-8.');
    }
    const withoutMark = line.replace(/^\xef\xbb\xbf/, '');
    if (!(await runLine(session, Buffer.from(withoutMark, 'latin1')))) status = 1;
  }
  return status;
}

/** @returns whether the command succeeded */
async function runLine(session: Session, line: Buffer): Promise<boolean> {
  if (/^\s*(#|$)/.test(line.toString('latin1'))) return true;
  const words = splitArgs(line);
  if (words !== undefined)
    return words.length === 0 || session.run(words.map((word) => Buffer.from(word)));
  process.stderr.write('A quote is not closed, or no blank follows it. The line was not sent.\n');
  return false;
}

function show(
  format: ClientOptions['format'],
  reply: TypedReply,
  request?: readonly Buffer[],
): void {
  const { stderr, stdout } = process;
  if (format === 'json') stdout.write(`${jsonReply(reply)}\n`);
  else if (format === 'readable') stdout.write(`${readableReply(reply, request)}\n`);
  else
    (reply.type === 'error' ? stderr : stdout).write(
      Buffer.concat(rawValues(reply).flatMap((value) => [value, LINE_END])),
    );
}
