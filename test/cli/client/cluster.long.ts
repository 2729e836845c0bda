/**
 * One cluster's life, managed with `--cluster`: by the real redis-cli on Redis 8.8 nodes, and by
 * respd's client on Redis 8.8 nodes and on respd nodes. The transcripts must be equal.
 */
import { expect, test, vi } from 'vitest';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { startRealRedis } from '../../support/real-redis.js';
import { successorProgram } from '../../support/redis-8-valkey.js';
import {
  type Cli,
  cliArgs,
  describeWithRedisCli,
  ownCli,
  realCli,
} from '../../support/redis-cli.js';

const NODES = 8;
const env = { REDISCLI_AUTH: 'secret' };
const DIRECTIVES = {
  'cluster-enabled': 'yes',
  'cluster-node-timeout': '3000',
  'cluster-allow-replica-migration': 'no',
  'repl-diskless-sync-delay': '0',
  requirepass: 'secret',
  masterauth: 'secret',
};
const opened = new Opened();

async function startNodes(kind: 'redis' | 'respd'): Promise<number[]> {
  const first = await freePort(NODES);
  const ports = Array.from({ length: NODES }, (_, i) => first + i);
  vi.stubEnv('REDIS_SERVER', successorProgram('REDIS_8_SERVER'));
  opened.keep({ close: () => vi.unstubAllEnvs() });
  const args = Object.entries(DIRECTIVES).flatMap(([name, value]) => [`--${name}`, value]);
  const start = async (port: number) => {
    if (kind === 'respd')
      return (await opened.server({ ...DIRECTIVES, port, dir: opened.folder() })).port;
    const node = await startRealRedis([...args, '--cluster-port', String(port + 10_000)]);
    opened.keep({ close: () => node.stop('SIGKILL') });
    return node.port;
  };
  return Promise.all(ports.map(start));
}

/** Runs commands in which `@1` is the address of node 1, `:1` its port, and `#1` its ID. */
class Transcript {
  readonly entries: unknown[] = [];
  private readonly names = new Map<string, string>();

  constructor(private readonly cli: Cli) {}

  async addNodes(ports: readonly number[]): Promise<void> {
    for (const [i, port] of ports.entries()) {
      this.names.set(`@${i}`, `127.0.0.1:${port}`).set(`:${i}`, String(port));
      this.names.set(`#${i}`, (await this.ask(`-p :${i} CLUSTER MYID`)).trim());
    }
  }

  /** Runs a command without recording it. */
  async ask(line: string, input = ''): Promise<string> {
    return (await ownCli(cliArgs(this.expand(line)), { env, input })).out;
  }

  async run(line: string, input = ''): Promise<void> {
    const result = await this.cli(cliArgs(this.expand(line)), { env, input: this.expand(input) });
    const { err, out, status } = result;
    this.entries.push({ line, status, out: this.normalize(out), err: this.normalize(err) });
  }

  /** Waits until the first `count` nodes serve, and agree about the members and their roles. */
  async waitForNodes(count: number, replicas: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const view = async () => {
        const text = await this.ask(`-p :${i}`, 'CLUSTER INFO\nCLUSTER NODES');
        const matches = (pattern: RegExp) => text.match(pattern)?.length;
        return [
          matches(/cluster_state:ok/g),
          matches(/(master|slave) .* connected/g),
          matches(/slave /g),
        ];
      };
      await expect.poll(view).toEqual([1, count, replicas]);
    }
  }

  private expand(text: string): string {
    return text.replace(/[@:#]\d/g, (name) => this.names.get(name)!);
  }

  /** The order of nodes is random, and on a single host so is redis-cli's choice of replicas. */
  private normalize(output: string): string[] {
    let text = output.replace(/replicates \w+/g, 'replicates').replace(/join\n\.+/, 'join\n');
    for (const [name, value] of this.names)
      if (name[0] !== ':')
        text = text.replaceAll(value, name).replaceAll(`${value.slice(0, 8)}...`, name);
    return text.split('\n').sort();
  }
}

async function manageCluster(cli: Cli, kind: 'redis' | 'respd'): Promise<unknown[]> {
  const cluster = new Transcript(cli);
  await cluster.addNodes(await startNodes(kind));
  for (const line of ['nonsense', 'check', 'check x', 'create x', 'check @0', 'create @0 @1'])
    await cluster.run(`--cluster ${line}`);
  await cluster.run('--cluster create @0 @1 @2 @3 @4 @5 @6 --cluster-replicas 1', 'no\n');
  await cluster.run('--cluster create @0 @1 @2 @3 @4', 'no\n');
  await cluster.run('--cluster create --cluster-replicas 1 @0 @1 @2 @3 @4 @5 --cluster-yes');
  await cluster.waitForNodes(6, 3);
  // The tag 06S is in slot 0.
  const keys = Array.from({ length: 25 }, (_, i) => `{06S}${i}`);
  await cluster.run(`-c -p :1 MSET ${keys.map((key) => `${key} v`).join(' ')}`);
  await cluster.run('-p :0 GET a');
  await cluster.ask(
    `-p :0 FUNCTION LOAD '#!lua name=lib\nredis.register_function("f", function() return 1 end)'`,
  );
  for (const line of [
    'create @0 @1 @2',
    'info 127.0.0.1 :0',
    'check @3',
    'call @0 DBSIZE --cluster-only-masters',
    'rebalance @0',
    'rebalance @0 --cluster-weight nobody=1',
    'rebalance @0 --cluster-weight #0=2 #1=0.5 --cluster-simulate --verbose',
    'del-node @0 #1',
    'del-node @0 nobody',
    'add-node @1 @0',
    'add-node @6 @0',
  ])
    await cluster.run(`--cluster ${line}`);
  await cluster.waitForNodes(7, 3);
  await cluster.run('-p :6 FCALL f 0');
  await cluster.run('--cluster add-node @7 @0 --cluster-slave');
  await cluster.waitForNodes(8, 4);
  const reshard = '--cluster reshard @0 --cluster-slots';
  await cluster.run(`${reshard} 10 --cluster-from all --cluster-to #6`, 'no\n');
  await cluster.run(`${reshard} 1 --cluster-from #6 --cluster-to #6`);
  await cluster.run(`${reshard} 1 --cluster-from #0 --cluster-to #3`);
  await cluster.run(`${reshard} 3 --cluster-from #0 --cluster-to #6 --cluster-yes`);
  await waitForHealth(cluster);
  await cluster.run('-c -p :1 EXISTS {06S}0 {06S}24');
  await cluster.ask('-p :0 CLUSTER SETSLOT 0 IMPORTING #6');
  await cluster.ask('-p :6 CLUSTER SETSLOT 0 MIGRATING #0');
  await cluster.run('--cluster check @0');
  await cluster.run('--cluster rebalance @0');
  await cluster.run('-c -p :6 GET {06S}missing');
  for (const node of [0, 6]) await cluster.ask(`-p :${node} CLUSTER SETSLOT 0 STABLE`);
  await cluster.run('--cluster rebalance @0 --cluster-weight #0=5461 #1=5462 #2=5461 #6=0');
  await waitForHealth(cluster);
  await cluster.run('--cluster del-node @0 #7');
  await cluster.run('--cluster del-node @0 #6');
  await cluster.run('--cluster info @0');
  for (let i = 0; i < NODES; i++) await opened.closeLast();
  return cluster.entries;
}

function waitForHealth(cluster: Transcript): Promise<void> {
  return expect.poll(() => cluster.ask('--cluster check @0')).toContain('All nodes agree');
}

describeWithRedisCli('redis-cli --cluster', () => {
  test('has the output and exit status of the real one', { timeout: 180_000 }, async () => {
    const real = await manageCluster(realCli, 'redis');
    expect(await manageCluster(ownCli, 'redis')).toEqual(real);
    expect(await manageCluster(ownCli, 'respd')).toEqual(real);
  });

  test('reshard prompts for its arguments, and refuses to overwrite a different value', async () => {
    const cluster = new Transcript(ownCli);
    await cluster.addNodes(await startNodes('redis'));
    await cluster.ask('--cluster create @0 @1 @2 @3 @4 @5 --cluster-replicas 1', 'yes\n');
    await cluster.waitForNodes(6, 3);
    const [from, to] = await Promise.all([0, 1].map((i) => cluster.ask(`-p :${i} CLUSTER MYID`)));
    const stable = (node: number) => cluster.ask(`-p :${node} CLUSTER SETSLOT 0 STABLE`);
    await cluster.ask('-p :0 SET {06S}a new');
    await cluster.ask('-p :1', `CLUSTER SETSLOT 0 IMPORTING ${from}ASKING\nSET {06S}a old`);
    await stable(1);
    const answers = `x\n1\n${to}${from}done\nyes\n`;
    expect(await cluster.ask('--cluster reshard @0', answers)).toContain('having different values');
    await Promise.all([0, 1].map(stable));
    await cluster.ask('--cluster reshard @0 --cluster-replace', answers);
    expect(await cluster.ask('-p :1 GET {06S}a')).toBe('new\n');
  });
});
