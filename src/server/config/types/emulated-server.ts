/**
 * The value of `emulate`: a product, its version and its modules, as in `valkey 9.1 json search`.
 * Product and version may also be joined as in an image's name: `redis:7.2`. The word `shuffle` or
 * `shuffle=SEED` may stand among the modules. The name of a hosted service may come first, and
 * makes the rest optional.
 */
import { onDemand } from '../../../platform/on-demand.js';
import { type Directive, type DirectiveFacts, type Kind, Refusal } from '../directive.js';
import { HOSTED_SERVICES, type HostedService } from '../hosted-services.js';
import { isAmong } from '../server-versions.js';

/** The release series and the modules of each product. */
const PRODUCTS = {
  redis: {
    series: '6.0 6.2 7.0 7.1 7.2 7.4 8.0 8.2 8.4 8.6 8.8 8.10 8.12'.split(' '),
    modules: ['json', 'search', 'bloom', 'timeseries'],
  },
  valkey: {
    series: ['7.2', '8.0', '8.1', '9.0', '9.1', '9.2'],
    modules: ['json', 'search', 'bloom'],
  },
};
const ALL_MODULES = 'modules';
const SHUFFLE = /^shuffle(?:=(\d{1,9}))?$/;
/** One for all servers of a process, so that a single seed repeats a cluster's run. */
const PROCESS_SEED = Math.floor(Math.random() * 1e9);
const NAME = /^(redis|valkey)[ :@-]?(\d+)(?:\.(\d+))?(?:\.(\d\d?))?(?: (.*))?$/;
const SERVICE = /^([a-z-]+)(?:[ :@](redis|valkey)?[ :@-]?(\d+)(\.\d+)?(\.\d\d?)?)?( .*)?$/;
/** The `redis_version` of every Valkey release. */
const VALKEY_AS_REDIS = '7.2.4';

export interface EmulatedServer {
  readonly product: keyof typeof PRODUCTS;
  /** major.minor */
  readonly series: string;
  /** major.minor.patch */
  readonly version: string;
  /** What it reports as `redis_version`. */
  readonly redisVersion: string;
  readonly modules: readonly string[];
  readonly shuffle: { readonly seed: number; readonly isGiven: boolean } | undefined;
  readonly service?: HostedService;
}

type Value = EmulatedServer | null;

export function emulatedServer(facts: DirectiveFacts): Directive<Value, Value, string> {
  const kind: Kind<Value, Value, string> = {
    title: 'product, version and modules',
    takesMany: true,
    parse: (args) => parse(args.join(' ').toLowerCase().replace(/\s+/g, ' ').trim()),
    format,
    rewrite: (stored) => (stored === null ? [] : [{ text: format(stored), isNeeded: true }]),
    equal: (a, b) => format(a) === format(b),
    toValue: (stored) => stored,
    argumentsOf: (natural) => [natural],
  };
  return { kind, default: null, ...facts };
}

function parse(text: string): Value | Refusal {
  if (text === '') return null;
  return NAME.test(text) ? parseProduct(text) : parseService(text);
}

function parseService(text: string): EmulatedServer | Refusal {
  const [, name, product, major, minor = '.0', patch = '', rest = ''] = SERVICE.exec(text) ?? [];
  const services = onDemand(HOSTED_SERVICES);
  const service = services.find((one) => one.name === name);
  if (service === undefined) {
    return new Refusal(
      "expected a server such as 'redis 7.2', 'redis 8.2 modules' or 'valkey 9.1', or one of " +
        `the services ${services.map((one) => one.name).join(', ')}`,
    );
  }
  const engines = service.engines.map((engine) => engine.split(' '));
  const wanted = major && major + minor;
  const listed = engines.find(
    ([own, series]) => own === (product ?? own) && series === (wanted ?? series),
  );
  if ((listed ?? product) === undefined || /^ (redis|valkey|\d)/.test(rest)) {
    const known = engines.map((engine) => engine.slice(0, 2).join(' ')).sort();
    return new Refusal(
      `${name} is known to run ${known.join(', ')}. For another, name both product and version`,
    );
  }
  const [engine, series, ...words] = listed ?? [product, wanted];
  if (!rest.includes('shuffle')) words.push('shuffle');
  const server = parseProduct([engine, series + patch, ...words].join(' ') + rest);
  if (server instanceof Refusal) return server;
  const [versions, changes] = service.except ?? [];
  const isExcepted = versions !== undefined && isAmong(server, versions);
  return { ...server, service: isExcepted ? { ...service, ...changes } : service };
}

function parseProduct(text: string): EmulatedServer | Refusal {
  const [, name, major, minor = '0', patch = '0', rest] = NAME.exec(text)!;
  const product = name as EmulatedServer['product'];
  const known = PRODUCTS[product];
  const series = `${major}.${minor}`;
  if (!known.series.includes(series))
    return new Refusal(`the version of ${product} must be one of ${known.series.join(', ')}`);
  const words = rest?.split(/[ ,]+/) ?? [];
  const [shuffle, seed] = words.flatMap((word) => SHUFFLE.exec(word) ?? []);
  const unknown = words.find((word) => ![ALL_MODULES, shuffle, ...known.modules].includes(word));
  if (unknown?.startsWith('shuffle'))
    return new Refusal("write 'shuffle' once, or 'shuffle=SEED' with a number of up to 9 digits");
  if (unknown !== undefined) {
    return new Refusal(
      `${product} has no module '${unknown}'. Name any of ${known.modules.join(', ')}, ` +
        `or write '${ALL_MODULES}' for all`,
    );
  }
  const version = `${series}.${patch}`;
  return {
    product,
    series,
    version,
    redisVersion: product === 'valkey' ? VALKEY_AS_REDIS : version,
    modules: known.modules.filter((one) => words.includes(one) || words.includes(ALL_MODULES)),
    shuffle: shuffle
      ? { seed: Number(seed ?? PROCESS_SEED), isGiven: seed !== undefined }
      : undefined,
  };
}

function format(server: Value): string {
  if (server === null) return '';
  const { modules, product, service, shuffle, version } = server;
  const order = shuffle ? [shuffle.isGiven ? `shuffle=${shuffle.seed}` : 'shuffle'] : [];
  return [...(service ? [service.name] : []), product, version, ...modules, ...order].join(' ');
}
