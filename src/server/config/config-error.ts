/**
 * The error for any invalid configuration, whether it comes from a file, the command line, standard input or
 * the options of createServer.
 */

/** The `code` of a ConfigError. */
export type ConfigErrorCode =
  /** The directive does not exist, or does not take this number of arguments. */
  | 'UNKNOWN_DIRECTIVE'
  /** The value is invalid for the directive. */
  | 'BAD_VALUE'
  /** The line cannot be split into arguments, because its quotes are unbalanced or it has a zero byte. */
  | 'BAD_LINE'
  /** A file cannot be read, or is damaged. */
  | 'UNREADABLE_FILE'
  /** Includes are nested too deeply, probably in a cycle. */
  | 'TOO_MANY_INCLUDES'
  /** Two directives conflict, or `logfile` cannot be opened. */
  | 'CONFLICT';

/** Where a ConfigError was found. */
export interface ConfigErrorPlace {
  /** The config file. '-' is standard input, and undefined is the command line or the options of createServer. */
  readonly file?: string;
  /** The line number, from 1. As in Redis, command-line options are numbered after the file's last line. */
  readonly line?: number;
  /** The offending line. */
  readonly text?: string;
  readonly directive?: string;
  /** A suggested correction. */
  readonly hint?: string;
}

/** An option or directive is unknown, has an invalid value, or conflicts with another. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly code: ConfigErrorCode;
  /** The problem, without its location. It is Redis's error text where Redis has one. */
  readonly reason: string;
  readonly file?: string;
  readonly line?: number;
  readonly text?: string;
  readonly directive?: string;
  /** An explanation and a suggested correction, if one is known. */
  readonly hint?: string;

  constructor(code: ConfigErrorCode, reason: string, place: ConfigErrorPlace = {}) {
    super(oneLine(reason, place));
    this.code = code;
    this.reason = reason;
    this.file = place.file;
    this.line = place.line;
    this.text = place.text;
    this.directive = place.directive;
    this.hint = place.hint;
  }
}

function oneLine(reason: string, { file, line, text, directive, hint }: ConfigErrorPlace): string {
  const place = [file, line].filter((part) => part !== undefined).join(':');
  const subject = text ?? directive;
  const message = [place, subject, reason].filter((part) => part !== undefined && part !== '');
  return message.join(': ') + (hint === undefined ? '' : `. ${hint}`);
}

/**
 * Formats the error for a failed startup. The first lines match Redis's, because tools search for them;
 * respd's hint and the file name follow. A command-line option is reported without a line number.
 */
export function fatalConfigText(error: ConfigError, redisVersion: string): string {
  const hint = error.hint === undefined ? [] : [error.hint];
  if (error.code === 'UNREADABLE_FILE' && error.line === undefined) {
    return `${[error.reason, ...hint].join('\n')}\n`;
  }
  if (error.line !== undefined && error.file === undefined) {
    const lines = ['respd: invalid command-line option.', `>>> '${error.text}'`, error.reason];
    return `${[...lines, error.hint ?? 'See respd --help.'].join('\n')}\n`;
  }
  const lines = ['', `*** FATAL CONFIG FILE ERROR (Redis ${redisVersion}) ***`];
  if (error.line !== undefined) {
    lines.push(`Reading the configuration file, at line ${error.line}`, `>>> '${error.text}'`);
  }
  lines.push(error.reason, ...hint);
  if (error.file !== undefined) lines.push(`(${fileText(error.file)})`);
  return `${lines.join('\n')}\n`;
}

function fileText(file: string): string {
  return file === '-' ? 'standard input' : file;
}
