import { describe, expect, test } from 'vitest';
import { Random } from '../differential/random.js';
import { Opened } from '../support/opened.js';
import { type Reply, ReplyDecoder, type RespClient } from '../support/resp-client.js';
import { COUNTER } from './counter.js';
import { History, type Workload } from './history.js';
import { LIST, SCRIPT, TRANSACTION } from './lists.js';
import { LOCK } from './lock.js';
import { type Operation, outcomeOf, pipelineOf, type Request } from './operation.js';
import { QUEUE } from './queue.js';
import { WORKLOADS } from './workloads.js';

const opened = new Opened();

/**
 * Checks operations such as `add a=1; read=["a"]`, which follow each other. After `&`, one overlaps
 * the previous one. The result `?` is unknown, and `!` a refusal. The last one is the final read.
 */
function check(workload: Workload, text: string) {
  const history = new History(workload);
  text.split('; ').forEach((group, time) => {
    for (const each of group.split(' & ')) {
      const [request, result] = each.split('=');
      const [kind, item] = request.split(' ');
      const status = { '?': 'unknown', '!': 'refused' }[result];
      const outcome = status ? { status } : { status: 'replied', value: JSON.parse(result) };
      Object.assign(history.beginFinal(time), { kind, item, outcome, end: time + 0.5 });
    }
  });
  for (const operation of history.operations.slice(0, -1))
    Object.assign(operation, { client: 'c' });
  return history.check();
}

const TWO_LISTS = [
  ['', 'add a=[1,1]; add b=?; read=[["a"],["a"]]; read=[["a","b"],["a","b"]]'],
  ['lost', 'add a=[1,1]; read=[[],[]]'],
  ['stale', 'add a=[1,1]; read=[[],[]]; read=[["a"],["a"]]'],
  ['other', 'add a=?; read=[["a"],[]]'],
];

describe.each<[string, Workload, string[][]]>([
  ['a transaction', TRANSACTION, TWO_LISTS],
  ['a script', SCRIPT, TWO_LISTS],
  [
    'a list',
    LIST,
    [
      ['', 'add a=2 & add b=1 & read=[]; add c=!; add d=?; read=["b","a"]'],
      ['', 'add a=?; add b=1; read=["b"]; read=["b","a"]'],
      ['lost', 'add a=1; add b=1; read=["b"]'],
      ['stale', 'add a=1; read=[]; read=["a"]'],
      ['stale', 'add a=?; read=["a"]; read=[]; read=["a"]'],
      ['other', 'add a=?; read=["a"]; read=[]'],
      ['other', 'add a=2; add b=1; read=["b","a"]'],
      ['other', 'add a=1; add b=?; read=["b"]; read=["a","b"]'],
      ['other', 'add a=2; read=["a"]'],
      ['other', 'add a=!; read=["a"]'],
      ['other other', 'add a=?; read=["a","a"]'],
      ['other other', 'read=["a"]'],
    ],
  ],
  [
    'a counter',
    COUNTER,
    [
      ['', 'read=null; add=2 & add=1; add=?; read="2"; add=4; read="4"'],
      ['lost', 'add=1; add=1; read="1"'],
      ['lost', 'add=1; read=null'],
      ['stale', 'add=1; read=null; read="1"'],
      ['other', 'add=?; add=2; add=1; read="2"'],
      ['other', 'add=!; read="1"'],
      ['other', 'read="1"; add=?; read="1"'],
    ],
  ],
  [
    'a queue',
    QUEUE,
    [
      ['', 'remove=null; remove="a" & add a=1; add b=1; add c=2; remove=?; read=[["a","b"],["c"]]'],
      ['', 'add a=1; remove=?; remove=null; read=[["a"],[]]'],
      ['lost', 'add a=1; read=[[],[]]'],
      ['lost', 'add a=1; remove="a"; remove="a"; read=[["a"],[]]'],
      ['lost', 'add a=1; remove="a"; read=[[],["a"]]'],
      ['stale', 'add a=1; remove=null; read=[[],["a"]]'],
      ['stale', 'add a=1; remove=null; remove="a"; read=[["a"],[]]'],
      ['other', 'add a=1; remove=!; read=[["a"],[]]'],
      ['other', 'add a=1; add b=2; remove="b"; remove="a"; read=[["a","b"],[]]'],
    ],
  ],
  [
    'a lock',
    LOCK,
    [
      ['', 'add a=null; add b="a"; remove a=1 & add c=null; remove a=0; read="c"'],
      ['', 'add a=?; read=null; read="a"; remove a=?; read="a"; add b=null; read="b"'],
      ['lost', 'add a=null; add b=null; read="b"'],
      ['lost', 'add a=null; remove a=1; read="a"'],
      ['lost', 'add a=null; remove a=1; remove a=1; read=null'],
      ['stale', 'add a=null; read=null; read="a"'],
      ['stale', 'add a=null; remove a=0; read="a"'],
      ['stale', 'add a=null; remove a=1; read="a"; read=null'],
      ['other', 'add a=null; add b=null; remove b=1; remove a=1; read=null'],
      ['other', 'add a=null; add b=null & remove b=1; remove a=?; read=null'],
      ['other', 'add a=!; read="a"'],
    ],
  ],
])('the check of %s', (_, workload, cases) => {
  test.each(cases)('finds [%s] in %s', (expected, text) => {
    const counts = Object.entries(check(workload, text).counts);
    expect(counts.flatMap(([name, count]) => Array(count).fill(name)).join(' ')).toBe(expected);
  });
});

test('a report has the counts and the first example', () => {
  expect(`${check(LIST, 'add a=1; add b=2; add c=1; read=["c"]')}`).toBe(
    'list: 2 of 3 acknowledged writes lost, 0 of 1 reads stale, 0 other violations\n' +
      '  lost: (c, 0 to 0.5: add a -> 1) is not in the final state',
  );
});

const MASTER = '*1 $6 master';
const REPLICA = '*1 $5 slave';

test.each<[Request['kind'], string, object]>([
  ['read', `${MASTER} :1 ${MASTER}`, { status: 'replied', value: 1 }],
  ['read', `${MASTER} :1 ${REPLICA}`, { status: 'refused' }],
  ['read', `${REPLICA} :1 ${MASTER}`, { status: 'refused' }],
  ['add', '-NOREPLICAS_x', { status: 'refused' }],
  ['add', '+OK -READONLY_x -EXECABORT_x', { status: 'refused' }],
  ['remove', '-UNBLOCKED_x', { status: 'unknown' }],
  ['add', '+OK *2 :1 -OOM_x', { status: 'unknown', unexpectedError: 'OOM x' }],
])('the outcome of %s with the replies %s is %j', (kind, lines, outcome) => {
  const bytes = Buffer.from(`${lines} `.replaceAll(' ', '\r\n').replaceAll('_', ' '));
  const replies = new ReplyDecoder().push(bytes).map(({ reply }) => reply);
  expect(outcomeOf({ kind, commands: [] }, replies)).toEqual(outcome);
});

describe.each(WORKLOADS)('the clients of $name', (workload) => {
  /** Client i uses server i modulo their number. Every tenth reply is lost. */
  async function run(serverCount: number) {
    const servers = await Promise.all(Array.from({ length: serverCount }, () => opened.server()));
    const history = new History(workload);
    let now = 0;
    const send = async (client: RespClient, operation: Operation): Promise<Reply[]> =>
      (await client.pipeline(pipelineOf(operation))).map(({ reply }) => reply);
    const loop = async (id: number) => {
      const client = await opened.client(servers[id % serverCount]);
      const random = new Random(id);
      while (history.operations.length < 100) {
        const operation = history.begin(`${id}`, random, ++now);
        const replies = await send(client, operation);
        if (!random.chance(0.1)) history.end(operation, replies, ++now);
      }
    };
    await Promise.all([0, 1, 2, 3, 4, 5].map(loop));
    const final = history.beginFinal(++now);
    history.end(final, await send(await opened.client(servers[0]), final), ++now);
    return history.check();
  }

  test('find no anomaly on one server', async () => {
    const { acknowledged, examples } = await run(1);
    expect(examples).toEqual({});
    expect(acknowledged).toBeGreaterThan(0);
  });

  test('find anomalies on two masters', async () => {
    expect((await run(2)).examples).not.toEqual({});
  });
});
