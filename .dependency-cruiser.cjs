/**
 * The import rules of src: imports go only downward in the tables below, and there are no cycles.
 * Type imports count too, because a reader has to understand the imported module either way.
 *
 *     main.ts, index.ts
 *     cli
 *     testing
 *     library
 *     web
 *     doctor  transfer
 *     app
 *     replication  cluster  sentinel  modules    (cluster may import replication, which may import persistence)
 *     persistence  commands                      (commands and modules see only server/api of the server)
 *     server
 *     formats  lua
 *     keyspace            resp
 *     datastructs         text
 *     platform
 *
 * The subfolders of src/server are layered as well:
 *
 *     scripting
 *     memory
 *     blocking  tracking  migration  observability
 *     execution  io-threads
 *     network  pubsub  transactions
 *     clients
 *     acl
 *     command-table  propagation  clock  log
 *     the files directly in src/server
 *     api  config
 *
 * So are those of src/modules/search:
 *
 *     commands
 *     cluster
 *     execution
 *     engine
 *     aggregate
 *     query
 *     indexing
 *     expression  storage
 *     text
 *     the files directly in src/modules/search
 *
 * The layers of src/web are described at WEB_MAY_IMPORT. A new folder needs a row in one of the
 * tables before it can import anything.
 */
const belowServer = ['formats', 'lua', 'keyspace', 'resp', 'datastructs', 'text', 'platform'];
const fromServer = ['server', ...belowServer];
const fromCommands = ['commands', ...fromServer];
const fromApp = ['app', 'persistence', ...fromCommands];

/** Each folder of src, and what it may import besides itself. */
const MAY_IMPORT = {
  platform: [],
  text: [],
  datastructs: ['text', 'platform'],
  resp: ['datastructs', 'text'],
  keyspace: ['datastructs', 'text', 'platform'],
  commands: ['keyspace', 'datastructs', 'resp', 'text', 'platform', 'server/api'],
  formats: ['keyspace', 'datastructs', 'resp', 'text', 'platform'],
  lua: ['resp', 'datastructs', 'text', 'platform'],
  modules: [
    'commands',
    'server/api',
    'server/config/types/timeseries.ts',
    'formats',
    'keyspace',
    'datastructs',
    'resp',
    'text',
    'platform',
  ],
  server: belowServer,
  persistence: fromServer,
  replication: ['persistence', ...fromCommands],
  cluster: ['replication', ...fromCommands],
  sentinel: fromCommands,
  app: ['modules/index.ts', 'modules/loaders.ts', 'replication', 'cluster', 'sentinel', ...fromApp],
  doctor: ['cluster', ...fromApp],
  transfer: ['modules/loaders.ts', 'cluster', ...fromApp],
  web: ['doctor', 'transfer', 'cluster', ...fromApp],
  library: ['web', 'cluster', 'sentinel', ...fromApp],
  testing: ['library', ...fromApp],
  cli: [
    'modules/loaders.ts',
    'testing',
    'library',
    'web',
    'doctor',
    'transfer',
    'cluster',
    ...fromApp,
  ],
};

/** Each folder of src/modules, and the other modules that it may import. */
const MODULE_MAY_IMPORT = {
  json: [],
  search: ['json'],
  sketches: [],
  timeseries: [],
  vectorset: [],
};

/** The subfolders that every higher one may import. */
const GROUND = ['command-table', 'propagation', 'clock', 'log', 'api', 'config'];

/**
 * Each subfolder of src/server, and the other subfolders that it may import. One that may import api
 * may also import the files directly in src/server.
 */
const SERVER_MAY_IMPORT = {
  config: [],
  api: ['config'],
  clock: ['api'],
  log: ['api'],
  propagation: ['api', 'config'],
  'command-table': ['api', 'config'],
  acl: GROUND,
  clients: ['acl', ...GROUND],
  network: ['clients', ...GROUND],
  pubsub: ['clients', ...GROUND],
  transactions: ['clients', ...GROUND],
  execution: ['clients', 'acl', ...GROUND],
  'io-threads': ['network', 'clients', ...GROUND],
  blocking: ['execution', 'clients', ...GROUND],
  tracking: ['execution', 'clients', ...GROUND],
  migration: ['execution', 'clients', 'network', ...GROUND],
  observability: ['execution', 'clients', ...GROUND],
  memory: ['observability', 'execution', 'clients', ...GROUND],
  scripting: ['execution', 'clients', 'acl', ...GROUND],
};
const SERVER_FILES = '^src/server/[^/]+$';

const fromQuery = ['query', 'indexing', 'expression', 'storage', 'text'];
const fromEngine = ['engine', 'aggregate', ...fromQuery];

/**
 * Each subfolder of src/modules/search, and the other subfolders that it may import. All may import
 * the files directly in src/modules/search.
 */
const SEARCH_MAY_IMPORT = {
  text: [],
  storage: ['text'],
  expression: ['text'],
  indexing: ['expression', 'storage', 'text'],
  query: ['indexing', 'storage', 'text'],
  aggregate: fromQuery,
  engine: ['aggregate', ...fromQuery],
  execution: fromEngine,
  cluster: ['execution', ...fromEngine],
  commands: ['cluster', 'execution', ...fromEngine],
};
const SEARCH_FILES = '^src/modules/search/[^/]+$';

/**
 * Each subfolder of src/web, and the other subfolders that it may import.
 *
 *     http-port.ts  web-server.ts  ui-api.ts
 *     api  live  metrics
 *     the other files directly in src/web        page (runs in the browser)
 *     contract                                   (the types that both sides share)
 */
const WEB_MAY_IMPORT = {
  contract: [],
  page: ['contract'],
  metrics: [],
  live: ['contract'],
  api: ['contract'],
};
const WEB_FILES = '^src/web/[^/]+$';
const WEB_TOP_FILES = '^src/web/(http-port|web-server|ui-api).ts$';

const ENTRY_FILES = '^src/(main|index|cli/tools/[a-z-]+)\\.ts$';

function folderRule([folder, others]) {
  const allowed = [folder, ...others].join('|');
  return {
    name: `${folder.replace('/', '-')}-imports-downward`,
    comment: `src/${folder} may import ${others.map((o) => `src/${o}`).join(', ') || 'nothing of ours'}.`,
    severity: 'error',
    from: { path: `^src/${folder}/` },
    to: { path: '^src/', pathNot: `^src/(${allowed})(/|$)` },
  };
}

function moduleRule([module, others]) {
  return {
    name: `module-${module}-is-independent`,
    comment: `src/modules/${module} may import ${others.join(', ') || 'no other module'}.`,
    severity: 'error',
    from: { path: `^src/modules/${module}/` },
    to: { path: '^src/modules/', pathNot: `^src/modules/(${[module, ...others].join('|')})/` },
  };
}

/**
 * The rules for a table of subfolders.
 * @param importsFiles whether a subfolder that may import these others may also import the files directly in `root`
 */
function subfolderRules(root, table, importsFiles = () => true) {
  const allowed = (folders, hasFiles) => [
    `^${root}/(${folders.join('|')})/`,
    ...(hasFiles ? [`^${root}/[^/]+$`] : []),
  ];
  const rules = Object.entries(table).map(([folder, others]) => ({
    name: `${root}/${folder}-imports-downward`.replaceAll('/', '-'),
    comment: `${root}/${folder} may import ${others.join(', ') || 'no other subfolder'}.`,
    severity: 'error',
    from: { path: `^${root}/${folder}/` },
    to: { path: `^${root}/`, pathNot: allowed([folder, ...others], importsFiles(others)) },
  }));
  const isKnown = {
    name: `${root}-folder-is-known`.replaceAll('/', '-'),
    comment: `A subfolder of ${root} needs a row in its table (.dependency-cruiser.cjs).`,
    severity: 'error',
    from: { path: `^${root}/`, pathNot: allowed(Object.keys(table), true) },
    to: {},
  };
  return [...rules, isKnown];
}

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    ...Object.entries(MAY_IMPORT).map(folderRule),
    ...Object.entries(MODULE_MAY_IMPORT).map(moduleRule),
    ...subfolderRules('src/server', SERVER_MAY_IMPORT, (others) => others.includes('api')),
    {
      name: 'server-files-import-downward',
      comment:
        'A file of src/server itself lies below its subfolders: it may import api and config.',
      severity: 'error',
      from: { path: SERVER_FILES },
      to: { path: '^src/server/', pathNot: ['^src/server/(api|config)/', SERVER_FILES] },
    },
    ...subfolderRules('src/modules/search', SEARCH_MAY_IMPORT),
    {
      name: 'search-files-import-downward',
      comment: 'A file of src/modules/search itself lies below its subfolders: it may import none.',
      severity: 'error',
      from: { path: SEARCH_FILES },
      to: { path: '^src/modules/search/', pathNot: SEARCH_FILES },
    },
    ...subfolderRules('src/web', WEB_MAY_IMPORT),
    {
      name: 'web-top-files-are-on-top',
      comment: 'In src/web, only http-port.ts, web-server.ts and ui-api.ts import each other.',
      severity: 'error',
      from: { path: '^src/web/', pathNot: WEB_TOP_FILES },
      to: { path: WEB_TOP_FILES },
    },
    {
      name: 'web-files-import-downward',
      comment: 'The other files of src/web itself lie below its subfolders, except contract.',
      severity: 'error',
      from: { path: WEB_FILES, pathNot: WEB_TOP_FILES },
      to: { path: '^src/web/', pathNot: ['^src/web/contract/', WEB_FILES] },
    },
    {
      name: 'web-page-has-no-server-code',
      comment:
        'The page and the contract are compiled for the browser. Packages give only their types.',
      severity: 'error',
      from: { path: '^src/web/(page|contract)/' },
      to: {
        pathNot: [
          '^src/web/(page|contract)/',
          '^src/doctor/report.ts$',
          'node_modules/(msgpackr|pickleparser|uplot)/',
        ],
      },
    },
    {
      name: 'web-page-is-not-imported',
      comment: 'The server embeds the page as text.',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/web/page/' },
      to: { path: '^src/web/page/' },
    },
    {
      name: 'module-is-known',
      comment:
        'A folder of src/modules needs a row in MODULE_MAY_IMPORT (.dependency-cruiser.cjs).',
      severity: 'error',
      from: {
        path: '^src/modules/[^/]+/',
        pathNot: `^src/modules/(${Object.keys(MODULE_MAY_IMPORT).join('|')})/`,
      },
      to: {},
    },
    {
      name: 'folder-is-known',
      comment: 'A folder of src needs a row in MAY_IMPORT (.dependency-cruiser.cjs).',
      severity: 'error',
      from: {
        path: '^src/',
        pathNot: [`^src/(${Object.keys(MAY_IMPORT).join('|')})/`, ENTRY_FILES],
      },
      to: {},
    },
    {
      name: 'no-circular',
      comment: 'No two files import each other, directly or in a loop.',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
    {
      name: 'nothing-from-test-or-bench',
      comment: 'src does not know its tests and benchmarks.',
      severity: 'error',
      from: { path: '^src/' },
      to: { path: '^(test|bench)/' },
    },
    {
      name: 'no-orphans',
      comment: 'A file that imports nothing and that nobody imports is dead, or not wired in.',
      severity: 'error',
      from: {
        orphan: true,
        path: '^src/',
        pathNot: [ENTRY_FILES, '/simd/assembly/', '\\.d\\.ts$'],
      },
      to: {},
    },
    {
      name: 'no-dev-dependency',
      comment: 'What src imports is installed with the package, so it is a dependency.',
      severity: 'error',
      from: { path: '^src/' },
      to: {
        dependencyTypes: ['npm-dev'],
        // @types packages are needed to compile only; import type is all they can give.
        // The build copies the others into dist.
        pathNot:
          '^node_modules/(@types|@orama/stemmers|cross-spawn|double-metaphone|msgpackr|pickleparser|pino|porter2|re2js|uplot|xxhashjs)/',
      },
    },
    {
      name: 'only-declared-dependencies',
      comment: 'A package is named in package.json before it is imported.',
      severity: 'error',
      from: { path: '^src/' },
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown'] },
    },
    {
      name: 'resolvable',
      comment: 'Every import leads to a file.',
      severity: 'error',
      from: { path: '^src/' },
      to: { couldNotResolve: true },
    },
  ],
  options: {
    tsConfig: { fileName: 'tsconfig.json' },
    tsPreCompilationDeps: true,
    doNotFollow: { path: ['node_modules', '^(test|bench)/'] },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default', 'types'],
      mainFields: ['module', 'main', 'types'],
    },
  },
};
