/**
 * The import rules of src: imports go only downward in the tables below, and there are no cycles.
 * Type imports count too, because a reader has to understand the imported module either way.
 *
 *     main.ts, index.ts, runners
 *     cli  tools  library
 *     web
 *     app
 *     replication  cluster  sentinel  modules    (cluster may import replication)
 *     commands                                   (commands and modules see only server/api of the server)
 *     server
 *     persistence  scripting
 *     keyspace            resp
 *     datastructs         text
 *     platform
 *
 * The subfolders of src/server are layered as well:
 *
 *     scripting
 *     persistence  memory
 *     blocking  tracking  migration  observability
 *     execution  io-threads
 *     network  pubsub  transactions
 *     clients
 *     acl
 *     command-table  propagation
 *     the files directly in src/server
 *     api  config
 *
 * A new folder needs a row in MAY_IMPORT, MODULE_MAY_IMPORT or SERVER_MAY_IMPORT before it can import
 * anything.
 */
const belowServer = [
  'persistence',
  'scripting',
  'keyspace',
  'resp',
  'datastructs',
  'text',
  'platform',
];
const fromServer = ['server', ...belowServer];
const fromCommands = ['commands', ...fromServer];
const fromApp = ['app', ...fromCommands];

/** Each folder of src, and what it may import besides itself. */
const MAY_IMPORT = {
  platform: [],
  text: [],
  datastructs: ['text', 'platform'],
  resp: ['datastructs', 'text'],
  keyspace: ['datastructs', 'text', 'platform'],
  commands: ['keyspace', 'datastructs', 'resp', 'text', 'platform', 'server/api'],
  persistence: ['keyspace', 'datastructs', 'resp', 'text', 'platform'],
  tools: [
    'modules/loaders.ts',
    'persistence',
    'keyspace',
    'datastructs',
    'resp',
    'text',
    'platform',
  ],
  scripting: ['resp', 'datastructs', 'text', 'platform'],
  modules: [
    'commands',
    'server/api',
    'server/config/types/timeseries.ts',
    'persistence',
    'keyspace',
    'datastructs',
    'resp',
    'text',
    'platform',
  ],
  server: belowServer,
  replication: fromCommands,
  cluster: ['replication', ...fromCommands],
  sentinel: fromCommands,
  app: ['modules/index.ts', 'modules/loaders.ts', 'replication', 'cluster', 'sentinel', ...fromApp],
  web: ['cluster', ...fromApp],
  library: ['web', 'cluster', 'sentinel', ...fromApp],
  cli: ['web', 'cluster', ...fromApp],
  runners: ['library'],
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
const GROUND = ['command-table', 'propagation', 'api', 'config'];

/**
 * Each subfolder of src/server, and the other subfolders that it may import. One that may import api
 * may also import the files directly in src/server.
 */
const SERVER_MAY_IMPORT = {
  config: [],
  api: ['config'],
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
  persistence: ['observability', 'execution', 'clients', ...GROUND],
  memory: ['observability', 'execution', 'clients', ...GROUND],
  scripting: ['persistence', 'execution', 'clients', 'acl', ...GROUND],
};
const SERVER_FILES = '^src/server/[^/]+$';

const ENTRY_FILES = '^src/(main|index|tools/[a-z-]+)\\.ts$';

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

function serverRule([folder, others]) {
  const allowed = `^src/server/(${[folder, ...others].join('|')})/`;
  return {
    name: `server-${folder}-imports-downward`,
    comment: `src/server/${folder} may import ${others.join(', ') || 'no other subfolder'}.`,
    severity: 'error',
    from: { path: `^src/server/${folder}/` },
    to: {
      path: '^src/server/',
      pathNot: others.includes('api') ? [allowed, SERVER_FILES] : allowed,
    },
  };
}

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    ...Object.entries(MAY_IMPORT).map(folderRule),
    ...Object.entries(MODULE_MAY_IMPORT).map(moduleRule),
    ...Object.entries(SERVER_MAY_IMPORT).map(serverRule),
    {
      name: 'server-files-import-downward',
      comment:
        'A file of src/server itself lies below its subfolders: it may import api and config.',
      severity: 'error',
      from: { path: SERVER_FILES },
      to: { path: '^src/server/', pathNot: ['^src/server/(api|config)/', SERVER_FILES] },
    },
    {
      name: 'server-folder-is-known',
      comment:
        'A subfolder of src/server needs a row in SERVER_MAY_IMPORT (.dependency-cruiser.cjs).',
      severity: 'error',
      from: {
        path: '^src/server/',
        pathNot: [`^src/server/(${Object.keys(SERVER_MAY_IMPORT).join('|')})/`, SERVER_FILES],
      },
      to: {},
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
        // The build copies the stemmers into dist.
        pathNot: '^node_modules/(@types|@orama/stemmers)/',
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
