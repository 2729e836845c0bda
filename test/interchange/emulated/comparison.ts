/** Sends histories to respd and a real server, and collects the replies, events and data that differ. */
import { type Exchange, elementsOf, isError, sameBytes } from '../../differential/exchange.js';
import type { Peer } from '../../differential/known-bugs.js';
import { latin1 } from '../../differential/pools.js';
import type { Request } from '../../differential/requests.js';
import { ruleOf } from '../../differential/rules.js';
import { Transaction } from '../../differential/transaction.js';
import { plain, type Received, RespClient, showReply } from '../../support/resp-client.js';
import { FORMS, Histories, NORMAL_STATE, requestOf } from './histories.js';

export interface Comparison {
  readonly peer: Peer;
  /** respd's, and the real server's. */
  readonly ports: readonly number[];
  readonly isCluster: boolean;
  readonly seed: number;
  readonly histories: number;
}

/** `*` stands for the key. */
const READERS: Readonly<Record<string, string>> = {
  string: 'GET *',
  list: 'LRANGE * 0 -1',
  hash: 'HGETALL *',
  set: 'SMEMBERS *',
  zset: 'ZRANGE * 0 -1 WITHSCORES',
  array: 'ARSCAN * 0 18446744073709551614',
  stream: 'XINFO STREAM * FULL COUNT 0',
};
const CLIENT_FACTS = /(?<=\b(?!(?:name|db|[ps]?sub|resp|user|cmd)=)\w+=)[^ "\\]*/g;
export const STREAM_FACTS = /(?<="(radix-tree-\w+|idle|inactive)"\W+)\d+|:1\d{12}\b/g;
const NODE_FACTS = /\b[\da-f]{40}\b|:(?!16383)\d{4,5}\b|(?<=offset"\W+)\d+/g;
/** What belongs to one process. The rest of these replies must be equal, with all field names. */
const OWN_FACTS: Readonly<Record<string, RegExp>> = {
  'client|info': CLIENT_FACTS,
  'client|list': CLIENT_FACTS,
  'xinfo|stream': STREAM_FACTS,
  'xinfo|consumers': STREAM_FACTS,
  'cluster|slots': NODE_FACTS,
  'cluster|shards': NODE_FACTS,
  httl: /\d{2,}/g,
  hpttl: /\d{2,}/g,
  hexpiretime: /\d{2,}/g,
  hpexpiretime: /\d{2,}/g,
};

/**
 * Yields for each history the number of its requests, the replies and data that differ, and the
 * keyspace notifications of both servers.
 */
export async function* compare({ histories, isCluster, peer, ports, seed }: Comparison) {
  const clients = await Promise.all(ports.map((port) => RespClient.connect(port)));
  const listeners = await Promise.all(ports.map(listen));
  const names = plain(await clients[1].send('COMMAND')).map(([name]) => name.toUpperCase());
  const sent = names.filter((name: string) => isCluster || name !== 'CLUSTER');
  const generator = new Histories(seed, peer, sent);
  const send = (requests: Request[]) => exchange(clients, requests);
  const placed = (requests: Request[]) => (isCluster ? requests.map(inOneSlot) : requests);
  for (let i = 0; i < histories; i++) {
    const { requests, setup } = generator.next();
    await send(placed(setup));
    await Promise.all(listeners.map(takeEvents));
    const replies = await send(placed(requests));
    await send(['RESET', ...NORMAL_STATE].map(requestOf));
    const events = await Promise.all(listeners.map(takeEvents));
    const all = [...replies, ...(await readData(send))];
    const differences = all.filter((one) => !agrees(one));
    yield { count: replies.length, differences, events, requests: placed(requests) };
  }
  for (const client of [...clients, ...listeners]) client.close();
}

async function listen(port: number): Promise<RespClient> {
  const client = await RespClient.connect(port);
  await client.send('HELLO', 3);
  await client.send('CONFIG', 'SET', 'notify-keyspace-events', 'EA');
  client.write('PSUBSCRIBE', '__keyevent@*');
  await client.nextOutOfBand();
  return client;
}

/** The events since the last call, each as its channel and key. */
async function takeEvents(listener: RespClient): Promise<string[]> {
  await listener.send('PING');
  return listener.outOfBand.splice(0).map(({ reply }) => plain(reply, 'latin1').slice(2).join(' '));
}

/** Odd keys stay in other slots. */
function inOneSlot(request: Request): Request {
  return request.map((word) => latin1(word.toString('latin1').replace(/^[a-z-]{3,}:/, '{a}$&')));
}

/** Valkey 9.1 can stall in a long pipeline that continues after a blocked command. */
async function pipeline(client: RespClient, requests: Request[]): Promise<Received[]> {
  const end = requests.findIndex(([name]) => /^(b[lrz]|xread|wait)/i.test(`${name}`)) + 1;
  if (end === 0) return client.pipeline(requests);
  const first = await client.pipeline(requests.slice(0, end));
  return [...first, ...(await pipeline(client, requests.slice(end)))];
}

async function exchange(clients: RespClient[], requests: Request[]): Promise<Exchange[]> {
  const [ours, theirs] = await Promise.all(clients.map((client) => pipeline(client, requests)));
  const transaction = new Transaction();
  return requests.flatMap((request, i) => {
    const replies = { ours: ours[i], theirs: theirs[i], previous: undefined };
    const one = transaction.follow({ request, form: FORMS.of(request), ...replies });
    return one.isQueued ? [] : (one.ran ?? one);
  });
}

/** The keys of database 0, with their types, values and TTLs. */
async function readData(send: (requests: Request[]) => Promise<Exchange[]>): Promise<Exchange[]> {
  const [listed] = await send([requestOf('KEYS *')]);
  const keys = elementsOf(listed.theirs.reply).map((shown) => latin1(JSON.parse(shown)));
  const about = (key: Buffer, line: string) =>
    requestOf(line).map((word) => (String(word) === '*' ? key : word));
  const types = await send(keys.map((key) => about(key, 'TYPE *')));
  const reads = keys.flatMap((key, i) =>
    [READERS[plain(types[i].theirs.reply)], 'PTTL *'].map((line) => about(key, line)),
  );
  return [listed, ...types, ...(await send(reads))];
}

function agrees(one: Exchange): boolean {
  if (sameBytes(one)) return true;
  const { form, ours, theirs } = one;
  if (form === undefined || isError(ours) || isError(theirs)) return false;
  const own = OWN_FACTS[form.name];
  if (own === undefined) return ruleOf(form).agree?.(one) ?? false;
  return showReply(ours.reply).replace(own, '') === showReply(theirs.reply).replace(own, '');
}
