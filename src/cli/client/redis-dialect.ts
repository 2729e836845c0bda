/**
 * The dialect of redis-cli. An error reply is ordinary output, with exit status 0 unless -e is
 * given. A refused AUTH is reported, and the command is sent all the same.
 */
import type { TypedReply } from '../../resp/reply-tagger.js';
import { CommandError } from '../../server/network/link.js';
import { splitArgs } from '../../text/quote.js';
import type { ClientOptions } from './client-options.js';
import { reportOf } from './connection.js';
import type { Dialect } from './dialect.js';
import { answerHelp, runInputLine } from './input-line.js';
import { formatReply } from './redis-format.js';
import { Session } from './session.js';
import { inputLines, pause, type Stdio } from './stdio.js';

export class RedisDialect implements Dialect {
  readonly session: Session;
  /** Commands come from standard input, and not from the command line. */
  private readonly readsLines: boolean;

  constructor(
    private readonly options: ClientOptions,
    private readonly stdio: Stdio,
  ) {
    this.readsLines = options.command.length === 0 && options.scriptFile === undefined;
    this.session = new Session(options, {
      onReply: (reply, request) => this.show(reply, request),
      onPush: (message) => (options.showsPushes ?? stdio.stdout.isTTY) && this.show(message),
      onRedirection: (slot, address) =>
        this.readsLines &&
        stdio.stdout.write(`-> Redirected to slot [${slot}] located at ${address}\n`),
      onRefusal: (error) => {
        if (options.scriptFile !== undefined) throw error;
        this.report(error);
      },
    });
  }

  async runCommand(words: readonly Buffer[], repeat = this.options.repeat): Promise<number> {
    const { failsOnError, intervalMs } = this.options;
    if (await answerHelp(words, this.stdio)) return 0;
    const { signal } = this.session;
    for (let done = 0; done !== repeat && !signal.aborted; done++) {
      if (!(await this.session.run(words)) && failsOnError && !this.readsLines) return 1;
      await pause(this.stdio, intervalMs);
    }
    return 0;
  }

  async runPiped(): Promise<number> {
    await this.prepareTerminal();
    for await (const line of inputLines(this.stdio)) {
      if (/^\s*(quit|exit)(\s|$)/i.test(line)) break;
      await this.runLine(Buffer.from(line, 'latin1')).catch((error) => this.report(error));
    }
    return 0;
  }

  async prepareTerminal(): Promise<void> {
    await this.session.connected().catch((error) => this.report(error));
  }

  async runLine(line: Buffer): Promise<unknown> {
    const { stdout } = this.stdio;
    const words = splitArgs(line)?.map((word) => Buffer.from(word));
    if (words === undefined) return stdout.write('Invalid argument(s)\n');
    return runInputLine(this, words, this.stdio);
  }

  refuseRepeatCount(): void {
    this.stdio.stdout.write(`Invalid ${this.options.program} repeat command option value.\n`);
  }

  failureText(error: CommandError): string {
    return reportOf(error);
  }

  private report(error: unknown): void {
    if (!(error instanceof CommandError)) throw error;
    this.stdio.stderr.write(`${reportOf(error)}\n`);
  }

  private show(reply: TypedReply, request?: readonly Buffer[]): void {
    const { options, stdio } = this;
    if (reply.type === 'error' && options.failsOnError && !this.readsLines)
      stdio.stderr.write(Buffer.concat([reply.bytes, Buffer.from('\n')]));
    else stdio.stdout.write(formatReply(reply, options, request));
  }
}
