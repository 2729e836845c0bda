/** The dialect of `respd cli`: any failed command makes the exit status 1, and errors explain themselves. */
import type { TypedReply } from '../../resp/reply-tagger.js';
import { jsonReply, rawValues, readableReply } from '../../resp/reply-text.js';
import type { CommandError } from '../../server/network/link.js';
import { splitArgs } from '../../text/quote.js';
import { UsageError } from '../usage-error.js';
import type { ClientOptions } from './client-options.js';
import type { Dialect } from './dialect.js';
import { answerHelp, runInputLine } from './input-line.js';
import { formatReply } from './redis-format.js';
import { Session } from './session.js';
import { inputLines, pause, type Stdio } from './stdio.js';

export class RespdDialect implements Dialect {
  readonly session: Session;

  constructor(
    private readonly options: ClientOptions,
    private readonly stdio: Stdio,
  ) {
    this.session = new Session(options, {
      onReply: (reply, request) => this.show(reply, request),
      onPush: (message) => options.showsPushes !== false && this.show(message),
    });
  }

  async runCommand(words: readonly Buffer[], repeat = this.options.repeat): Promise<number> {
    const { failsOnError, intervalMs } = this.options;
    if (await answerHelp(words, this.stdio)) return 0;
    const { signal } = this.session;
    let status = 0;
    for (let done = 0; done !== repeat && !(failsOnError && status === 1); done++) {
      if (done > 0) await pause(this.stdio, intervalMs);
      if (signal.aborted) break;
      if (!(await this.session.run(words))) status = 1;
    }
    return status;
  }

  async runPiped(): Promise<number> {
    let status = 0;
    for await (const line of inputLines(this.stdio)) {
      if (/^(\xff\xfe|\xfe\xff)/.test(line) || line.slice(0, 2).includes('\0')) {
        throw new UsageError('The input is UTF-16. Save it as UTF-8.');
      }
      const withoutMark = line.replace(/^\xef\xbb\xbf/, '');
      if (!(await this.runLine(Buffer.from(withoutMark, 'latin1')))) status = 1;
      if (status === 1 && this.options.failsOnError) return status;
    }
    await this.session.readMessages();
    return status;
  }

  async prepareTerminal(): Promise<void> {
    await (await this.session.connected()).request(['PING']);
  }

  /** @returns whether the command succeeded */
  async runLine(line: Buffer): Promise<boolean> {
    if (/^\s*(#|$)/.test(line.toString('latin1'))) return true;
    const words = splitArgs(line);
    if (words !== undefined)
      return runInputLine(
        this,
        words.map((word) => Buffer.from(word)),
        this.stdio,
      );
    this.stdio.stderr.write(
      'A quote is not closed, or no space follows it. The line was not sent.\n',
    );
    return false;
  }

  refuseRepeatCount(): void {
    this.stdio.stderr.write('A repeat count must be at least 1. The line was not sent.\n');
  }

  failureText({ code, message }: CommandError): string {
    if (code !== 'CLOSED') return message;
    const { address } = this.session;
    const reason = message.slice(code.length + 1);
    if (reason.includes('ECONNREFUSED'))
      return `No server listens at ${address}. Start one, or choose another port with -p.`;
    const hint = /verify|self.signed/.test(reason) ? ' Give the CA certificate with --cacert.' : '';
    return `${address}: ${reason.trim()}.${hint}`;
  }

  private show(reply: TypedReply, request?: readonly Buffer[]): void {
    const { stderr, stdout } = this.stdio;
    const { elementDelimiter, format, replyDelimiter } = this.options;
    if (format === 'json') stdout.write(`${jsonReply(reply)}\n`);
    else if (format === 'readable') stdout.write(`${readableReply(reply, request)}\n`);
    else if (format !== 'raw') stdout.write(formatReply(reply, this.options));
    else {
      const values = rawValues(reply);
      const [between, last] = [Buffer.from(elementDelimiter), Buffer.from(replyDelimiter)];
      const pieces = values.flatMap((value, i) => [value, i < values.length - 1 ? between : last]);
      (reply.type === 'error' ? stderr : stdout).write(Buffer.concat(pieces));
    }
  }
}
