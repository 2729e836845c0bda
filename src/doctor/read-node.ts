/** Sends the doctor's commands to one node. None of them touches a key or changes anything. */
import { type Argument, CommandError, type Reply } from '../server/network/link.js';
import { isMember, SHARED_DIRECTIVES } from './group-views.js';
import { fieldsOf, itemsOf, Reading } from './reading.js';

export type Send = (...args: Argument[]) => Promise<Reply>;

/** They are named because `*` would also fetch the passwords. */
const DIRECTIVES = (
  'aclfile appenddirname backupdirname bind dbfilename dir http-bind http-port min-replicas-to-write port protected-mode ' +
  'replica-refuse-empty-master save tls-auth-clients tls-port tls-replication'
).split(' ');
const MEMBER_DIRECTIVES = [
  'appendfsync',
  'no-appendfsync-on-rewrite',
  'synchronous-failover-timeout',
  'synchronous-group',
  ...SHARED_DIRECTIVES,
];
const FUNCTIONS_MAX_BYTES = 4 * 1024 * 1024;

/**
 * @param comparesNodes whether other nodes are read too
 * @throws CommandError if INFO fails or the connection ends
 */
export async function readNode(
  address: string,
  send: Send,
  comparesNodes: boolean,
): Promise<Reading> {
  const node = new Reading(address, String(await send('INFO')));
  const read = async (request: string, reply = send(...request.split(' '))) => {
    node.replies.set(request, await reply.catch(refusal));
  };
  const reads = [read('ACL GETUSER default')];
  if (node.role === 'sentinel') {
    await Promise.all([...reads, read('SENTINEL MYID'), read('SENTINEL MASTERS')]);
    for (const { name = '' } of itemsOf(node.replies.get('SENTINEL MASTERS')).map(fieldsOf))
      for (const kind of ['REPLICAS', 'SENTINELS'])
        reads.push(read(`SENTINEL ${kind} ${name}`, send('SENTINEL', kind, name)));
  } else {
    reads.push(read('CONFIG GET', readConfig(node, send)));
    for (const request of requestsFor(node, comparesNodes)) reads.push(read(request));
    if (comparesNodes && node.isInCluster && node.role === 'master' && !node.isRedis6)
      reads.push(read('FUNCTION LIST', readFunctions(node, send)));
  }
  await Promise.all(reads);
  return node;
}

function* requestsFor(node: Reading, comparesNodes: boolean): Generator<string> {
  yield* ['PING', 'SLOWLOG GET 128'];
  if (node.isRespd) yield 'INFO limits';
  if (node.isInCluster) yield* ['CLUSTER INFO', 'CLUSTER NODES'];
  if (node.isInCluster && node.isRespd) yield 'CLUSTER EXPLAIN PROBLEMS';
  const hasPeers =
    node.isInCluster || node.role === 'replica' || node.number('connected_slaves') > 0;
  if (comparesNodes && (hasPeers || isMember(node))) yield 'ACL LIST';
}

async function readConfig(node: Reading, send: Send): Promise<Reply> {
  const wanted = isMember(node) ? [...DIRECTIVES, ...MEMBER_DIRECTIVES] : DIRECTIVES;
  const items: Reply[] = [];
  for (const names of node.isRedis6 ? wanted.map((name) => [name]) : [wanted])
    items.push(...itemsOf(await send('CONFIG', 'GET', ...names)));
  return items;
}

async function readFunctions(node: Reading, send: Send): Promise<Reply> {
  if (node.number('number_of_libraries') === 0) return [];
  if (node.number('used_memory_functions') > FUNCTIONS_MAX_BYTES)
    return new Error('not sent, because the libraries take more than 4 MiB');
  return send('FUNCTION', 'LIST', 'WITHCODE');
}

function refusal(error: unknown): Error {
  if (error instanceof CommandError && error.code !== 'CLOSED') return error;
  throw error;
}
