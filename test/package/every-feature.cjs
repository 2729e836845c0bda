/**
 * Uses each feature of respd that loads a chunk, a package or a worker's script, and throws if a reply is
 * wrong. The tests copy this file into the projects that they bundle. It has no `require`, so that only
 * respd's own imports are put to the test.
 */
const { deepStrictEqual, match } = process.getBuiltinModule('node:assert');
const { once } = process.getBuiltinModule('node:events');
const fs = process.getBuiltinModule('node:fs');
const http = process.getBuiltinModule('node:http');
const net = process.getBuiltinModule('node:net');
const os = process.getBuiltinModule('node:os');
const tls = process.getBuiltinModule('node:tls');

const { bun, deno, node } = process.versions;
const HAS_IO_THREADS = !bun && !deno && Number(node.split('.')[0]) >= 26;

/** Inline commands that write, in order. */
const WRITES = [
  'BF.ADD bloom a',
  'CF.ADD cuckoo a',
  'CMS.INITBYDIM cms 10 2',
  'CMS.INCRBY cms a 3',
  'TOPK.RESERVE topk 1',
  'TOPK.ADD topk a',
  'TDIGEST.CREATE digest',
  'TDIGEST.ADD digest 7',
  'TS.ADD series 1 5',
  'VADD vectors VALUES 2 1 0 a',
  `JSON.SET json $ '[{"name":"ann"}]'`,
  'ARSET array 0 ann',
  'FT.CREATE en PREFIX 1 en: SCHEMA text TEXT PHONETIC dm:en',
  'FT.CREATE de PREFIX 1 de: LANGUAGE german SCHEMA text TEXT',
  'HSET en:1 text "running smith"',
  'HSET de:1 text katzen',
  'FT.SUGADD names ann 1',
  'SET string a',
  `FUNCTION LOAD "#!lua name=lib\\nredis.register_function{function_name='f', callback=function() return 7 end, flags={'no-writes'}}"`,
];
/** Inline commands that read, and their replies with each CRLF as a space. */
const READS = [
  ['BF.EXISTS bloom a', /^:1 $/],
  ['CF.EXISTS cuckoo a', /^:1 $/],
  ['CMS.QUERY cms a', /:3 $/],
  ['TOPK.LIST topk', / a $/],
  ['TDIGEST.MAX digest', / 7 $/],
  ['TS.GET series', /:1 \+5 $/],
  ['VCARD vectors', /^:1 $/],
  [`JSON.GET json '$[?(@.name=~"^a")].name'`, /\["ann"\]/],
  ['ARGREP array - + RE ^a', /^\*1 :0 $/],
  ['FT.SEARCH en runs NOCONTENT', / en:1 $/],
  ['FT.SEARCH en @text:smyth NOCONTENT', / en:1 $/],
  ['FT.SEARCH de katze NOCONTENT LANGUAGE german', / de:1 $/],
  ['FT.SUGGET names a', / ann $/],
  ['DIGEST string', /^\$16 /],
  ['INFO keysizes', /distrib_strings_sizes/],
  ['INFO server', /redis_version:\d/],
  ['FCALL f 0', /^:7 $/],
  [`EVAL "return redis.call('BF.EXISTS', 'bloom', 'a')" 0`, /^:1 $/],
  [`EVAL "local _, e = pcall(function()\\nerror('x')\\nend) return e" 0`, /user_script:2: x/],
  [
    `EVAL "local _, e = pcall(function()\\npcall(error) error('x', 3)\\nend) return e" 0`,
    /user_script:1: x/,
  ],
];

/** Sends one command on a new connection. */
async function send({ port }, command, socket = net.connect(port, '127.0.0.1')) {
  let reply = '';
  socket.on('data', (bytes) => {
    reply += bytes;
  });
  socket.write(`${command}\r\nQUIT\r\n`);
  await once(socket, 'close');
  return reply.replace(/\+OK\r\n$/, '').replaceAll('\r\n', ' ');
}

async function until(server, command, wanted) {
  const end = Date.now() + 60_000;
  while (!wanted.test(await send(server, command)) && Date.now() < end) {
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  match(await send(server, command), wanted);
}

async function get({ httpPort }, path) {
  const options = { host: '127.0.0.1', port: httpPort, path, agent: false };
  const [response] = await once(http.get(options), 'response');
  return `${response.statusCode} ${Buffer.concat(await response.toArray())}`;
}

async function write(server, between = () => {}) {
  for (const command of WRITES) {
    between();
    match(`${await send(server, command)}${command}`, /^[^-]/);
  }
}

async function read(server) {
  for (const [command, wanted] of READS) {
    match(await send(server, command), wanted);
  }
}

/** Saves both kinds of file, and sends an RDB file to a replica. */
async function persist({ createServer }, master, keep, between) {
  match(await send(master, 'BGSAVE'), /started/);
  await until(master, 'INFO persistence', /rdb_bgsave_in_progress:0.*rdb_last_bgsave_status:ok/);
  between();
  match(await send(master, 'BGREWRITEAOF'), /started/);
  await until(master, 'INFO persistence', /aof_rewrite_in_progress:0.*bgrewrite_status:ok/);
  const replica = keep(await createServer({ replicaof: `127.0.0.1 ${master.port}` }));
  await until(replica, 'INFO replication', /master_link_status:up/);
  between();
  await read(replica);
}

async function deployments(
  { createCluster, createGroup, createSentinels, createServer },
  keep,
  between,
) {
  const secure = keep(await createServer({ tls: true }));
  between();
  const ca = fs.readFileSync(secure.caFile);
  const socket = tls.connect({ host: '127.0.0.1', port: secure.tlsPort, ca });
  match(await send(secure, 'PING', socket), /PONG/);
  const cluster = keep(await createCluster({ masters: 2, replicas: 0 }));
  between();
  match(await send(cluster.nodes[0], 'CLUSTER INFO'), /cluster_state:ok/);
  match(await send(cluster.nodes[0], 'CLUSTER SLOT-STATS SLOTSRANGE 0 0'), /key-count/);
  match(await send(keep(await createGroup()), 'SET k v'), /OK/);
  between();
  const { sentinels } = keep(await createSentinels());
  // A Sentinel has no QUIT.
  const link = net.connect(sentinels[0].port, '127.0.0.1').once('data', () => link.end());
  match(await send(sentinels[0], 'SENTINEL MASTERS', link), /num-slaves/);
}

/**
 * @param between called between the steps
 * @returns the warnings in the main server's log, and whether it has I/O threads
 */
module.exports = async function everyFeature(respd, between = () => {}) {
  const dir = fs.mkdtempSync(`${os.tmpdir()}/respd-features-`);
  const opened = [];
  const keep = (each) => opened[opened.push(each) - 1];
  const warnings = [];
  try {
    const files = { dir, appendonly: true, save: '3600 1' };
    const server = keep(
      await respd.createServer({
        ...files,
        'repl-diskless-sync': false,
        'http-port': 'any',
        'io-threads': HAS_IO_THREADS ? 2 : 1,
        log: { warning: (text) => warnings.push(text) },
      }),
    );
    await write(server, between);
    between();
    await read(server);
    match(await get(server, '/'), /^200 <!doctype html>/i);
    match(await get(server, '/app.js'), /^200 .*import /s);
    match(await get(server, '/metrics'), /^200 .*redis_up 1/s);
    await persist(respd, server, keep, between);
    deepStrictEqual(await send(server, 'SET after saves'), '+OK ');
    const hasThreads = /io_threads_active:1/.test(await send(server, 'INFO'));
    await server.close();
    await read(keep(await respd.createServer(files)));
    await deployments(respd, keep, between);
    return { warnings, hasThreads };
  } finally {
    for (const each of opened.reverse()) await each.close();
    fs.rmSync(dir, { recursive: true, force: true });
  }
};
Object.assign(module.exports, { read, write });
