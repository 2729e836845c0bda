/**
 * Who may import whom in src, as laid down in the design's table of folders: downward only, and no
 * two files in a loop. Imports of types count like any other, for a type drags its module along in
 * a reader's head as well.
 *
 *     main.ts, index.ts, runners                 (runners: what vitest and Jest load)
 *     cli  tools  library                        (the command line: signals, daemon, pid file; check
 *                                                 tools; what createServer takes and gives)
 *     web
 *     app                                        (a server, put together)
 *     replication  cluster  sentinel             (cluster sees replication)
 *     commands                                   (they see nothing of the server but server/api)
 *     server                                     (its rooms: below)
 *     search                                     (indexes and queries)
 *     persistence  scripting                     (languages: they know nothing of the server)
 *     keyspace            resp
 *     datastructs         text
 *     platform                                   (what Node.js and the system give)
 *
 * The rooms of src/server lie on floors, too:
 *
 *     scripting
 *     persistence  memory
 *     blocking  tracking  migration  observability
 *     execution  io
 *     network  pubsub  transactions
 *     clients
 *     acl
 *     command-table  propagation
 *     files of src/server itself
 *     api  config
 *
 * A new folder must be given its row in MAY_IMPORT, a new room in ROOM_MAY_IMPORT, before anything in it
 * can import anything.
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
  web: fromApp,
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

/** What every room above them may import. */
const GROUND = ['command-table', 'propagation', 'api', 'config'];

/**
 * Each room of src/server, and what it may import of src/server besides itself: rooms, and the loose
 * files, which lie right above api.
 */
const ROOM_MAY_IMPORT = {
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
const LOOSE = '^src/server/[^/]+$';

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

function roomRule([room, others]) {
  const rooms = `^src/server/(${[room, ...others].join('|')})/`;
  return {
    name: `server-${room}-imports-downward`,
    comment: `src/server/${room} may import ${others.join(', ') || 'no other room'}.`,
    severity: 'error',
    from: { path: `^src/server/${room}/` },
    to: { path: '^src/server/', pathNot: others.includes('api') ? [rooms, LOOSE] : rooms },
  };
}

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    ...Object.entries(MAY_IMPORT).map(folderRule),
    ...Object.entries(MODULE_MAY_IMPORT).map(moduleRule),
    ...Object.entries(ROOM_MAY_IMPORT).map(roomRule),
    {
      name: 'server-loose-files-import-downward',
      comment: 'A file of src/server itself lies below its rooms: it may import api and config.',
      severity: 'error',
      from: { path: LOOSE },
      to: { path: '^src/server/', pathNot: ['^src/server/(api|config)/', LOOSE] },
    },
    {
      name: 'room-is-known',
      comment: 'A room of src/server needs a row in ROOM_MAY_IMPORT (.dependency-cruiser.cjs).',
      severity: 'error',
      from: {
        path: '^src/server/',
        pathNot: [`^src/server/(${Object.keys(ROOM_MAY_IMPORT).join('|')})/`, LOOSE],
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
      from: { orphan: true, path: '^src/', pathNot: [ENTRY_FILES, '\\.d\\.ts$'] },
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
        pathNot: '^node_modules/@types/',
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
