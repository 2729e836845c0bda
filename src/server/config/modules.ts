/**
 * `loadmodule` lines. respd cannot load a module, but it has the commands of the common ones built in. It
 * recognizes a module by its file name, and maps the load-time arguments to directives:
 *
 *     loadmodule redistimeseries.so RETENTION_POLICY 20000      ts-retention-policy 20000
 *
 * The arguments replace the directives' defaults, so a line that names the directive itself wins.
 */
import type { Config } from './config.js';
import { Refusal } from './directive.js';
import { type DirectiveName, findDirective } from './directives/index.js';
import { SEARCH_OPTIONS, searchOptionValue } from './directives/search.js';

interface BuiltInModule {
  /** Matches the file name without its prefix and extensions. */
  readonly stem: RegExp;
  /** The directives of its arguments, by upper-case name. */
  readonly options?: ReadonlyMap<string, DirectiveName>;
  /** Matches the directives that are also valid as arguments. */
  readonly directives?: RegExp;
  /** Matches the arguments that take no value. */
  readonly flags?: RegExp;
}

const BUILT_IN: readonly BuiltInModule[] = [
  {
    stem: /^timeseries$/,
    options: new Map([
      ['CHUNK_SIZE_BYTES', 'ts-chunk-size-bytes'],
      ['CHUNK_TYPE', 'ts-encoding'],
      ['COMPACTION_POLICY', 'ts-compaction-policy'],
      ['DUPLICATE_POLICY', 'ts-duplicate-policy'],
      ['ENCODING', 'ts-encoding'],
      ['IGNORE_MAX_TIME_DIFF', 'ts-ignore-max-time-diff'],
      ['IGNORE_MAX_VAL_DIFF', 'ts-ignore-max-val-diff'],
      ['NUM_THREADS', 'ts-num-threads'],
      ['RETENTION_POLICY', 'ts-retention-policy'],
    ]),
    directives: /^ts-/,
  },
  {
    stem: /^bloom$/,
    options: new Map([
      ['CF_MAX_EXPANSIONS', 'cf-max-expansions'],
      ['ERROR_RATE', 'bf-error-rate'],
      ['INITIAL_SIZE', 'bf-initial-size'],
    ]),
    directives: /^[bc]f-/,
  },
  {
    // module-oss.so and module-enterprise.so are RediSearch with its cluster coordinator.
    stem: /^(search|module-oss|module-enterprise)$/,
    options: SEARCH_OPTIONS,
    directives: /^search-/,
    flags:
      /^(NOGC|NO_MEM_POOLS|SAFEMODE|CONCURRENT_WRITE_MODE|FORK_GC_CLEAN_NUMERIC_EMPTY_NODES)$/i,
  },
  { stem: /^json$/, directives: /^json-/ },
  { stem: /^(vset|lua)$/ },
];
/** Redis Stack loads these by default, so they must not prevent startup. */
const NOT_BUILT_IN = /^(compat|gears|graph)$/;
/** Captures the stem, also of a name with a platform and version: redisearch.Linux-x86_64.2.8.4.so. */
const FILE_NAME =
  /(?:^|[\\/])(?:lib)?(?:redi(?=search)|redis|re|valkey)?[-_]?([a-z-]+)(?:\.[^\\/]+)?\.(?:so|dylib)$/;
const ARGUMENT_NAME = /^(--|_)?[a-z][\w.-]*$/i;

/**
 * Applies a `loadmodule` line.
 * @returns the messages for the server log, or the reason why the line is invalid
 */
export function loadModule(
  config: Config,
  path: string,
  args: readonly string[],
): string[] | Refusal {
  const stem = FILE_NAME.exec(path.toLowerCase())?.[1] ?? '';
  if (NOT_BUILT_IN.test(stem))
    return [`WARNING: Module ${path} is not loaded, and respd does not provide its features.`];
  const module = BUILT_IN.find((one) => one.stem.test(stem));
  if (module === undefined)
    return new Refusal(`Can't load module from ${path}: respd cannot load native modules`);
  const ignored = applyArguments(config, module, args);
  if (ignored instanceof Refusal) return ignored;
  const messages = [`Module ${path} is not loaded: its commands are built in.`];
  // Values are not logged, because one can be a password.
  if (ignored.length > 0)
    messages.push(`WARNING: These arguments of ${path} have no effect: ${ignored.join(', ')}`);
  return messages;
}

/** @returns the names of the arguments that have no effect */
function applyArguments(
  config: Config,
  module: BuiltInModule,
  args: readonly string[],
): string[] | Refusal {
  const ignored: string[] = [];
  for (let i = 0; i < args.length; i++) {
    const name = args[i]!;
    if (!ARGUMENT_NAME.test(name))
      return new Refusal(`Module argument '${name}' is not the name of an option`);
    const directive = directiveOf(module, name);
    const value = args[i + 1];
    if (directive === undefined) {
      ignored.push(name);
      if (!module.flags?.test(name) && isValue(module, value)) i++;
      continue;
    }
    if (value === undefined) return new Refusal(`Module argument ${name} needs a value`);
    const reason = config.loadDefault(directive, searchOptionValue(directive, value));
    if (reason !== undefined)
      return new Refusal(`Invalid value '${value}' of module argument ${name}: ${reason}`);
    if (findDirective(directive)!.directive.inert) ignored.push(name);
    i++;
  }
  return ignored;
}

function directiveOf(
  { directives, options }: BuiltInModule,
  name: string,
): DirectiveName | undefined {
  if (directives?.test(name.toLowerCase())) return findDirective(name)?.primary;
  return options?.get(name.toUpperCase());
}

/** Whether the argument after an unknown option is its value, and not the next option. */
function isValue(module: BuiltInModule, next: string | undefined): boolean {
  return next !== undefined && !next.startsWith('--') && directiveOf(module, next) === undefined;
}
