/**
 * Reads the configuration of every kind of server: from the config file, standard input, the
 * command line and an options object, in that order.
 *
 * Redis concatenates the first three and reads the result line by line. A later line therefore overrides an earlier
 * one, and command-line options are numbered after the file's lines. respd does the same, but also records
 * the source of each line.
 *
 * Most lines are directives, and are stored in the Config. `include` is followed at once. `rename-command`,
 * `user` and `sentinel` lines are collected for the caller to apply.
 *
 * An invalid line is retried with more lenient readings (line-readings.ts). If none works, the error suggests
 * a correction (hints.ts).
 */
import { basename, isAbsolute, resolve } from 'node:path';
import { lowerAscii } from '../../text/ascii-case.js';
import { isDoubtful, lookalikeIn } from '../../text/lookalikes.js';
import { REDACTED } from '../../text/secrets.js';
import { ZEROED_ADVICE, zeroedPlace } from '../../text/zeroed-text.js';
import type { Config } from './config.js';
import { ConfigError, type ConfigErrorCode } from './config-error.js';
import { fileText, isBlankOrComment, linesOf, lineWords, SIGNATURE } from './config-lines.js';
import {
  type AclKeyword,
  chooseAclLines,
  chooseSentinelLines,
  type Declaration,
  mayRepeat,
  type Origin,
} from './declarations.js';
import { Refusal } from './directive.js';
import { type DirectiveName, type DirectiveOptions, findDirective } from './directives/index.js';
import { asksForMore, INDISPENSABLE, isForeign, SUBSTITUTES } from './foreign-directives.js';
import { hintFor, hintForFile, shownLine, valueText } from './hints.js';
import { type ConfigFiles, FileFailure } from './host.js';
import { isPathPattern, matchingPaths } from './include-glob.js';
import { readingsOf } from './line-readings.js';
import { loadModule } from './modules.js';
import { type DirectiveLine, optionLines, REPEATED } from './option-lines.js';
import { loadSecrets, namesSecretFile, sentinelSecretLines } from './secret-files.js';
import { elects, groupConflict, groupDirectiveOf } from './types/group.js';
import { wordsOf } from './types/list.js';

/** The sources to read. Paths are absolute. */
export interface ConfigSources {
  readonly configFile?: string;
  /** The contents of standard input, if it is to be read. */
  readonly stdin?: Uint8Array;
  /** The command-line options as config lines. */
  readonly optionsText?: string;
  /** Directives by name, as `createServer` takes them. */
  readonly options?: object;
  /** Replaces Redis's defaults of directives that take one argument. */
  readonly defaults?: DirectiveOptions;
}

/** Checks that need knowledge from the rest of the server. */
export interface FileRules {
  /** Whether `sentinel` lines are allowed. */
  readonly isSentinel?: boolean;
  /** Whether a command exists, and so can be renamed. */
  commandExists?(name: string): boolean;
  /** Validates the rules of a `user` or `role` line, and returns the first error. */
  checkUser?(
    rules: readonly string[],
    keyword: AclKeyword,
  ): { rule: string; reason: string } | undefined;
  /** Formats the rules of a valid `user` or `role` line as ACL LIST would. */
  listUser?(rules: readonly string[], keyword: AclKeyword): string;
}

/** The lines that are not directives, for the caller to apply. */
export interface FileExtras {
  /** An empty `to` disables the command. */
  readonly renames: { readonly from: string; readonly to: string }[];
  readonly users: { readonly name: string; readonly rules: readonly string[] }[];
  readonly roles: FileExtras['users'];
  readonly sentinel: {
    readonly words: readonly string[];
    readonly file?: string;
    readonly line: number;
    readonly text: string;
  }[];
  /** The port directives that were given as `any`. Their value is 0. */
  readonly freePorts: Set<string>;
  /** Warnings for the server log. */
  readonly warnings: string[];
}

const INCLUDE_DEPTH_LIMIT = 32;
const PORT = /^(tls-|http-|synchronous-)?port$/;
const BAD_DIRECTIVE = 'Bad directive or wrong number of arguments';
const UNBALANCED = 'Unbalanced quotes in configuration line';
const ZERO_BYTE =
  'A zero byte hides the rest of this line. Remove it, or write \\x00 inside double quotes. If the file is in UTF-16, save it as UTF-8';
const OPEN_BUS =
  'cluster-bus-port-protected-mode is enabled but tls-cluster is disabled, so any host that reaches ' +
  "the cluster bus could join. Set 'tls-cluster yes', or 'cluster-bus-port-protected-mode no' if a " +
  'firewall guards that port';
/** Obsolete directives, which are accepted with one argument and ignored. */
const FORGOTTEN: ReadonlySet<string> = new Set([
  'list-max-ziplist-entries',
  'list-max-ziplist-value',
  'lua-replicate-commands',
  'test-record-as-text',
  'test-reset-keeps-functions',
]);

/** A line and its source. */
interface Place {
  readonly file?: string;
  readonly line: number;
  readonly text: string;
}

/** The reason why a line is invalid. */
interface Complaint {
  readonly code: ConfigErrorCode;
  readonly reason: string;
}

/**
 * Reads all sources into `config`.
 * @throws ConfigError for the first invalid line or unreadable file
 */
export function loadConfig(
  config: Config,
  files: ConfigFiles,
  sources: ConfigSources,
  rules: FileRules = {},
): FileExtras {
  return new ConfigReader(config, files, rules).readAll(sources);
}

class ConfigReader {
  private readonly extras: FileExtras = {
    renames: [],
    users: [],
    roles: [],
    sentinel: [],
    freePorts: new Set(),
    warnings: [],
  };
  /** The number of the last line read, counted across the concatenated sources. */
  private line = 0;
  private readonly aclLines: Record<AclKeyword, Declaration[]> = { user: [], role: [] };
  private readonly sentinelLines: (Declaration & Place)[] = [];
  /** Whether CONFIG REWRITE has appended lines to the main file. */
  private isRewritten = false;

  constructor(
    private readonly config: Config,
    private readonly files: ConfigFiles,
    private readonly rules: FileRules,
  ) {}

  readAll({ configFile, defaults, options, optionsText, stdin }: ConfigSources): FileExtras {
    for (const [name, text] of optionLines(defaults ?? {}))
      this.config.loadDefault(name as DirectiveName, text!);
    const parts = configFile === undefined ? [] : this.open(configFile);
    this.isRewritten = parts.some(({ text }) => linesOf(text).includes(SIGNATURE));
    if (stdin !== undefined) parts.push({ file: '-', text: fileText(stdin) });
    for (const { file, text } of parts) this.readText(text, file, 0);
    if (optionsText !== undefined) {
      // Redis inserts a newline before the options, even if the file already ends with one.
      const isOpenLine = parts.length > 0 && !parts.at(-1)?.text.endsWith('\n');
      if (!isOpenLine) this.line++;
      this.readText(optionsText, undefined, 0);
    }
    for (const line of optionLines(options ?? {})) this.readOption(line);
    this.applyDeclarations();
    loadSecrets(this.config, this.files);
    this.checkWhole();
    return this.extras;
  }

  private readText(text: string, file: string | undefined, depth: number): void {
    const damage = file && zeroedPlace(text);
    if (damage !== undefined) {
      const reason = `Fatal error, config file '${file}' is damaged at ${damage}`;
      throw new ConfigError('UNREADABLE_FILE', reason, { file, hint: ZEROED_ADVICE });
    }
    const lines = linesOf(text);
    // A trailing newline does not start another line.
    if (lines.at(-1) === '') lines.pop();
    for (const content of lines) {
      this.line++;
      const place = { file, line: this.line, text: content };
      if (!isBlankOrComment(content)) this.readLine(place, depth);
    }
  }

  private readLine(place: Place, depth: number): void {
    const readings = readingsOf(place.text);
    let complaint: Complaint | undefined;
    for (const { text } of readings) {
      const problem = this.tryLine(text, place, depth);
      if (problem === undefined) {
        this.warnOfLookalikes(text, place);
        return;
      }
      complaint ??= problem;
    }
    const { code, reason } = complaint!;
    const text = shownLine(place.text);
    throw new ConfigError(code, reason, {
      ...place,
      text,
      directive: lineWords(text)?.[0],
      hint: this.hint(readings.at(-1)!.text, place.file === undefined),
    });
  }

  /** A line of an options object has one reading, and its name is its place. */
  private readOption(words: DirectiveLine): void {
    const [directive] = words;
    const complaint: Complaint | undefined =
      findDirective(directive) || REPEATED.has(directive)
        ? this.tryWords(words, { line: 0, text: directive }, 0)
        : { code: 'UNKNOWN_DIRECTIVE', reason: 'unknown directive' };
    if (complaint === undefined) return;
    const hint = this.hint(valueText(words), false);
    throw new ConfigError(complaint.code, complaint.reason, { directive, hint });
  }

  private hint(text: string, isOption: boolean): string | undefined {
    return hintFor({ text, isOption, accepts: (name, args) => this.config.accepts(name, args) });
  }

  /** Warns if an accepted line contains a Unicode character that only looks like ASCII. */
  private warnOfLookalikes(text: string, { file, line }: Place): void {
    const [name, ...args] = lineWords(text)!;
    const odd = args.filter(isDoubtful).map(lookalikeIn)[0];
    if (odd === undefined) return;
    const place = file === undefined ? 'the command line' : `line ${line} of ${file}`;
    this.extras.warnings.push(
      `WARNING: The value of '${name}' in ${place} contains ${odd.name}, which looks like a plain ` +
        `character. If it was pasted by mistake, ${odd.remedy}.`,
    );
  }

  private tryLine(text: string, place: Place, depth: number): Complaint | undefined {
    if (/\0[^\0]/.test(text)) return { code: 'BAD_LINE', reason: ZERO_BYTE };
    const words = lineWords(text);
    if (words === undefined) return { code: 'BAD_LINE', reason: UNBALANCED };
    return this.tryWords(words, place, depth);
  }

  private tryWords(words: readonly string[], place: Place, depth: number): Complaint | undefined {
    const [first, ...args] = words;
    if (first === undefined) return undefined;
    const name = first.toLowerCase();
    const registered = findDirective(name);
    if (registered === undefined) return this.tryOther(name, args, place, depth);
    const origin = originOf(place, depth);
    if (name === 'save' && origin === 'include') this.config.included.hasSave = true;
    if (name === 'dir' && origin === 'options' && this.isSavedDir(args)) return undefined;
    // A path in an option starts at the working directory, not at `dir`.
    if (namesSecretFile(name) && place.file === undefined && args[0]) args[0] = resolve(args[0]);
    this.extras.freePorts.delete(name);
    if (PORT.test(name) && args[0] === 'any') {
      this.extras.freePorts.add(name);
      args[0] = '0';
    }
    const line = [registered.primary, ...args].join(' ').toLowerCase();
    const substitute = SUBSTITUTES.get(line);
    if (substitute !== undefined) {
      this.extras.warnings.push(`WARNING: respd reads Valkey's '${line}' as '${substitute}'.`);
      args[0] = substitute;
    }
    const isOneText = registered.directive.kind.takesMany && args.length === 1 && args[0] !== '';
    return badValue(this.config.load(name, isOneText ? wordsOf(args[0] as string) : args));
  }

  /** Whether a relative `--dir` is invalid only because CONFIG REWRITE has already saved the resolved path. */
  private isSavedDir(args: readonly string[]): boolean {
    const [path = ''] = args;
    if (!this.isRewritten || args.length !== 1 || path === '' || isAbsolute(path)) return false;
    const { dir } = this.config.values;
    return dir.endsWith(resolve('/', path)) && !this.config.accepts('dir', args);
  }

  /** Handles a line that is not one of respd's directives. */
  private tryOther(
    name: string,
    args: readonly string[],
    place: Place,
    depth: number,
  ): Complaint | undefined {
    if (FORGOTTEN.has(name) && args.length === 1) return undefined;
    if (isForeign(name)) {
      if (asksForMore(name, args.join(' '))) {
        if (INDISPENSABLE.has(name)) return badValue('respd does not support this directive');
        this.extras.warnings.push(
          `WARNING: '${name}' is a directive of another server, and has no effect in respd.`,
        );
      }
      return undefined;
    }
    if (name === 'include' && args.length === 1) {
      return this.include(args[0] as string, place, depth);
    }
    if (name === 'rename-command' && args.length === 2) {
      return badValue(this.rename(args[0] as string, args[1] as string));
    }
    const declaration = { ...place, words: args, origin: originOf(place, depth) };
    if ((name === 'user' || name === 'role') && args.length >= 1)
      return badValue(this.addAclLine(name, declaration));
    if (name === 'sentinel') return badValue(this.addSentinel(declaration));
    if (name === 'loadmodule' && args.length >= 1) return badValue(this.addModule(args));
    if (name.includes('.')) {
      return badValue(
        args.length === 0
          ? 'Module config specified without value'
          : 'Module Configuration detected, but respd cannot load native modules',
      );
    }
    return { code: 'UNKNOWN_DIRECTIVE', reason: BAD_DIRECTIVE };
  }

  // ---------------------------------------------------------------- lines that are not directives

  /** Reads the included files at this point. Their line numbers start at 1. */
  private include(path: string, place: Place, depth: number): Complaint | undefined {
    if (depth === INCLUDE_DEPTH_LIMIT) {
      throw new ConfigError(
        'TOO_MANY_INCLUDES',
        `More than ${INCLUDE_DEPTH_LIMIT} nested includes; does a file include itself?`,
        { ...place, directive: 'include' },
      );
    }
    const outerLine = this.line;
    for (const { file, text } of this.open(resolve(this.config.values.dir, path))) {
      this.line = 0;
      this.readText(text, file, depth + 1);
    }
    this.line = outerLine;
    return undefined;
  }

  private addModule([path, ...args]: readonly string[]): string | undefined {
    const messages = loadModule(this.config, path!, args);
    if (messages instanceof Refusal) return messages.reason;
    this.extras.warnings.push(...messages);
    return undefined;
  }

  private rename(from: string, to: string): string | undefined {
    if (this.commandExists(from) === false) return 'No such command in rename-command';
    const isTaken = to !== '' && this.commandExists(to) === true;
    if (isTaken && lowerAscii(to) !== lowerAscii(from)) {
      return 'Target command name already exists';
    }
    this.extras.renames.push({ from, to });
    return undefined;
  }

  /** Whether the command exists after the renames so far. Returns undefined if that is unknown. */
  private commandExists(name: string): boolean | undefined {
    const same = (other: string): boolean => lowerAscii(other) === lowerAscii(name);
    for (const { from, to } of this.extras.renames.toReversed()) {
      if (same(to)) return true;
      if (same(from)) return false;
    }
    return this.rules.commandExists?.(name);
  }

  private addAclLine(keyword: AclKeyword, line: Declaration): string | undefined {
    const [name, ...rules] = line.words;
    const inDeclaration = (word: string, reason: string): string =>
      `Error in ${keyword} declaration '${word}': ${reason}`;
    const earlier = this.aclLines[keyword].filter(({ words }) => words[0] === name);
    if (earlier.length > 0 && !(this.isRewritten && mayRepeat(line, earlier))) {
      return inDeclaration(
        name as string,
        `Duplicate ${keyword} found. A ${keyword} can only be defined once in config files`,
      );
    }
    const wrong = this.rules.checkUser?.(rules, keyword);
    if (wrong !== undefined)
      return inDeclaration(wrong.rule.replace(/(?<=^[<>#!]).+/s, REDACTED), wrong.reason);
    this.aclLines[keyword].push(line);
    return undefined;
  }

  /** Collects a `sentinel` line. One without arguments comes from `--sentinel`, and is ignored. */
  private addSentinel(line: Declaration & Place): string | undefined {
    if (line.words.length === 0) return undefined;
    if (!this.rules.isSentinel) return 'sentinel directive while not in sentinel mode';
    this.sentinelLines.push(line);
    return undefined;
  }

  // ---------------------------------------------------------------------- files and final checks

  /** Reads the files that a path or glob pattern names. */
  private open(path: string): { file: string; text: string }[] {
    const paths = isPathPattern(path) ? matchingPaths(path, this.files) : [path];
    return paths.map((file) => {
      const content = this.files.read(file);
      if (content instanceof FileFailure) {
        throw new ConfigError(
          'UNREADABLE_FILE',
          `Fatal error, can't open config file '${file}': ${content.reason}`,
          { file, hint: hintForFile(basename(file)) },
        );
      }
      return { file, text: fileText(content) };
    });
  }

  private applyDeclarations(): void {
    const { sentinel, warnings } = this.extras;
    const warn = (text: string) => void warnings.push(text);
    for (const keyword of ['role', 'user'] as const) {
      const rulesOf = ({ words: [, ...rules] }: Declaration) =>
        this.rules.listUser?.(rules, keyword) ?? rules.join(' ');
      for (const { words } of chooseAclLines(keyword, this.aclLines[keyword], rulesOf, warn))
        this.extras[`${keyword}s`].push({ name: words[0]!, rules: words.slice(1) });
      for (const line of this.aclLines[keyword].filter(({ origin }) => origin === 'include'))
        this.config.included[`${keyword}s`].set(line.words[0]!, rulesOf(line));
    }
    const lines = this.isRewritten
      ? chooseSentinelLines(this.sentinelLines, warn)
      : this.sentinelLines;
    for (const { words, file, line, text } of lines)
      sentinel.push({ words, file, line, text: shownLine(text) });
    sentinel.push(...sentinelSecretLines(sentinel, this.config.values.dir, this.files));
  }

  /** Runs the checks that need the complete configuration. */
  private checkWhole(): void {
    this.config.loadImplied();
    const { values } = this.config;
    if (values.logfile !== '') {
      const path = resolve(values.dir, values.logfile);
      const failure = this.files.tryAppend(path);
      if (failure !== undefined) {
        throw new ConfigError('CONFLICT', `Can't open the log file: ${failure.reason} (${path})`, {
          directive: 'logfile',
        });
      }
    }
    if (values['cluster-enabled'] && values.replicaof !== null) {
      throw new ConfigError('CONFLICT', 'replicaof directive not allowed in cluster mode', {
        directive: 'replicaof',
      });
    }
    const conflict = groupConflict(values);
    if (conflict !== undefined)
      throw new ConfigError('CONFLICT', conflict, { directive: groupDirectiveOf(values) });
    if (elects(values) && values.replicaof !== null) {
      const why =
        'replicaof cannot be used with synchronous-members, which elect their master. Remove it';
      throw new ConfigError('CONFLICT', why, { directive: 'replicaof' });
    }
    if (!values['cluster-enabled']) return;
    if (values['cluster-bus-port-protected-mode'] && !values['tls-cluster'])
      throw new ConfigError('CONFLICT', OPEN_BUS, { directive: 'cluster-bus-port-protected-mode' });
    if (values['cluster-databases'] === 1 && values.databases > 1) {
      this.extras.warnings.push(
        `WARNING: Changing databases number from ${values.databases} to 1 since we are in ` +
          'cluster mode',
      );
    }
    this.config.force('databases', values['cluster-databases']);
  }
}

function originOf({ file }: Place, depth: number): Origin {
  if (depth > 0) return 'include';
  return file === undefined || file === '-' ? 'options' : 'main';
}

function badValue(reason: string | undefined): Complaint | undefined {
  return reason === undefined ? undefined : { code: 'BAD_VALUE', reason };
}
