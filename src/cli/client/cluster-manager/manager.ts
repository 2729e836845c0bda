/** The state that all `--cluster` subcommands share: options, console and open connections. */
import type { ClientOptions, ClusterManagerOptions } from '../client-options.js';
import { inputLines, type Stdio } from '../stdio.js';

/** Ends a subcommand with exit status 1. Its message goes to standard output, as in redis-cli. */
export class ClusterFailure extends Error {}

/** ANSI styles by the prefix of a message. */
const STYLES = [
  ['>>>', '1'],
  ['[OK]', '32;1'],
  ['[ERR]', '31;1'],
  ['[WARNING]', '31;1'],
  ['***', '33;1'],
] as const;

export class Manager {
  readonly settings: ClusterManagerOptions;
  private readonly opened: { close(): void }[] = [];
  private answers: AsyncGenerator<string, undefined> | undefined = undefined;

  constructor(
    readonly options: ClientOptions,
    readonly stdio: Stdio,
  ) {
    this.settings = options.cluster;
  }

  write(text: string): void {
    this.stdio.stdout.write(text);
  }

  /** Prints a line, in color on a terminal. */
  print(line: string): void {
    const { env, stdout } = this.stdio;
    const hasColor = stdout.isTTY && env['TERM'] !== 'dumb' && !env['NO_COLOR'];
    const style = hasColor && STYLES.find(([prefix]) => line.startsWith(prefix))?.[1];
    this.write(style ? `\x1b[${style}m${line}\x1b[0m\n` : `${line}\n`);
  }

  /** @throws ClusterFailure at the end of the input */
  async ask(question: string): Promise<string> {
    this.write(question);
    this.answers ??= inputLines(this.stdio);
    const { value } = await this.answers.next();
    if (value === undefined)
      throw new ClusterFailure('\n*** No answer on standard input, operation aborted.');
    return value.trim();
  }

  async confirm(question: string): Promise<boolean> {
    return this.settings.isConfirmed || (await this.ask(question)) === 'yes';
  }

  closeAtEnd(connection: { close(): void }): void {
    this.opened.push(connection);
  }

  async close(): Promise<void> {
    for (const connection of this.opened) connection.close();
    await this.answers?.return(undefined);
  }
}
