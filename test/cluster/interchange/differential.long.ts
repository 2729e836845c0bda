/**
 * Sends the same requests to a respd cluster and a redis-server cluster, and compares the replies.
 */
import { expect, test } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { formsOf } from '../../differential/forms.js';
import { Random } from '../../differential/random.js';
import { RequestGenerator } from '../../differential/requests.js';
import { ruleOf } from '../../differential/rules.js';
import { hasKeysOfItsOwn, Values } from '../../differential/values.js';
import { existsIn } from '../../differential/versions.js';
import { Opened } from '../../support/opened.js';
import { describeWithRedis, redisVersion } from '../../support/real-redis.js';
import { showReply } from '../../support/resp-client.js';
import { type NodeProcess, startCluster } from './node-process.js';

const opened = new Opened();

/**
 * Sent to the first of three masters. `<2>` is the second's node ID. `bar` hashes to the first,
 * `foo` to the third.
 */
const SCRIPT = `CLUSTER SLOTS; HELLO 3; CLUSTER SLOTS; CLUSTER KEYSLOT a{b}c; CLUSTER KEYSLOT {}{b}; SET bar 1
  CLUSTER COUNTKEYSINSLOT 5061; CLUSTER COUNTKEYSINSLOT 16384; CLUSTER COUNTKEYSINSLOT x
  CLUSTER GETKEYSINSLOT 5061 5; CLUSTER GETKEYSINSLOT 5061 0; CLUSTER GETKEYSINSLOT 5061 -1
  CLUSTER ADDSLOTS 1; CLUSTER ADDSLOTS 1 x; CLUSTER DELSLOTS 1 1; CLUSTER DELSLOTSRANGE 5 1; CLUSTER DELSLOTSRANGE 1 2 3
  CLUSTER FLUSHSLOTS; CLUSTER RESET; CLUSTER RESET x; CLUSTER RESET a b; CLUSTER FAILOVER; CLUSTER FAILOVER x
  CLUSTER FORGET <1>; CLUSTER FORGET x; CLUSTER REPLICATE <1>; CLUSTER REPLICATE <2>; CLUSTER REPLICAS <2>; CLUSTER SLAVES x
  CLUSTER MEET nowhere 1; CLUSTER MEET 127.0.0.1 0; CLUSTER SET-CONFIG-EPOCH -1; CLUSTER SET-CONFIG-EPOCH 9
  CLUSTER COUNT-FAILURE-REPORTS <2>; CLUSTER BUMPEPOCH; CLUSTER BUMPEPOCH; CLUSTER SAVECONFIG
  CLUSTER SETSLOT 1 x; CLUSTER SETSLOT 1 IMPORTING <2>; CLUSTER SETSLOT 9000 MIGRATING <2>; CLUSTER SETSLOT 1 MIGRATING x
  CLUSTER SETSLOT 5061 NODE <2>; CLUSTER SETSLOT 5061 MIGRATING <2>; CLUSTER SETSLOT 12182 IMPORTING <3>
  GET bar; GET {bar}x; MGET bar {bar}x; MGET {bar}x {bar}y; MULTI; GET {bar}x; EXEC
  GET foo; ASKING; SET foo 1; GET foo; ASKING; MGET foo {foo}x; ASKING; MGET {foo}x {foo}x; ASKING; PING; GET foo
  ASKING; MULTI; GET foo; GET {foo}x; EXEC; ASKING; EVAL return(redis.call('GET',KEYS[1])) 1 foo; WATCH foo
  SPUBLISH foo x; SSUBSCRIBE foo; SSUBSCRIBE bar b; SELECT 0; SELECT 1; MOVE bar 1; SWAPDB 0 0
  REPLICAOF NO ONE; READONLY; GET foo; READWRITE; EVAL redis.call('GET','foo') 0
  CONFIG SET cluster-preferred-endpoint-type hostname; GET foo; CLUSTER SLOTS
  CONFIG SET cluster-preferred-endpoint-type unknown-endpoint; GET foo; CLUSTER SLOTS
  CLUSTER DELSLOTS 3300; GET b; GET bar; SPUBLISH c x`;

async function answers(nodes: NodeProcess[], requests: readonly (readonly (string | Buffer)[])[]) {
  const lines: string[] = [];
  for (const request of requests) {
    const words = request.map((word) =>
      typeof word === 'string' ? word.replace(/<(\d)>/, (_, n) => nodes[n - 1].id) : word,
    );
    let shown = showReply(await nodes[0].client.send(...words));
    for (const [i, { id, port }] of nodes.entries())
      shown = shown.replaceAll(id, `<${i + 1}>`).replaceAll(`:${port}`, `:<${i + 1}>`);
    if (request[0] !== 'HELLO') lines.push(`${request.join(' ').slice(0, 200)} => ${shown}`);
  }
  return lines;
}

describeWithRedis('A node of a cluster', () => {
  test('gives the same replies and redirections as redis-server', async () => {
    const ours = await startCluster(opened, ['respd', 'respd', 'respd']);
    const theirs = await startCluster(opened, ['redis', 'redis', 'redis']);
    const version = redisVersion()!;
    const random = new Random(25);
    const forms = formsOf(coreCommands).filter(
      (form) =>
        form.spec.keys !== undefined &&
        form.name !== 'watch' &&
        // Their arity differs in Redis 7.0.
        !/^z(rev)?rank$/.test(form.name) &&
        ruleOf(form).excluded === undefined &&
        existsIn(version, form.spec),
    );
    const groups = [...new Set(forms.map(({ spec }) => spec.group))].filter(hasKeysOfItsOwn);
    const generator = new RequestGenerator(random, new Values(random, groups, 3, 5), version);
    // Commands queued in MULTI are routed but not executed.
    const queued = Array.from({ length: 5000 }, () =>
      generator.request(random.pick(forms), () => []),
    );
    const script = SCRIPT.split(/; |\n */).map((line) => line.split(' '));
    const requests = [['MULTI'], ...queued, ['DISCARD'], ...script];
    const wanted = await answers(theirs, requests);
    const differences = (await answers(ours, requests)).flatMap((line, i) =>
      line === wanted[i] ? [] : [line, wanted[i]],
    );
    expect(differences).toEqual([]);
  });
});
