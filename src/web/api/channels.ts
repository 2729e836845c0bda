/** `/api/channels`: the channels that have subscribers on any node, optionally those that `match`. */
import { optional, type Reply } from '../../server/network/link.js';
import { infoField, parseInfo } from '../../text/info-text.js';
import { quoteBytes } from '../../text/quote.js';
import type { Master } from '../connections.js';
import type { ReplyOf } from '../contract/routes.js';
import { HttpError } from '../http.js';
import { shownShort } from '../shown.js';
import { askEachNode } from './each-node.js';
import type { ApiRequest } from './endpoint.js';

const LISTED_MAX = 200;
/** PUBSUB CHANNELS has no cursor, so a node with more channels is asked only with a pattern. */
const UNFILTERED_MAX = 5000;

interface Channel {
  readonly name: Buffer;
  readonly isShard: boolean;
  subscribers: number;
}

export async function channels({
  connections,
  query,
}: ApiRequest<'channels'>): Promise<ReplyOf<'channels'>> {
  const match = query.get('match') || '*';
  const { answers, problems } = await askEachNode(connections.nodes(), async (node) => {
    if (match === '*') await expectFewChannels(node);
    return Promise.all([listOn(node, match, false), listOn(node, match, true)]);
  });
  const lists = answers.flat();
  const merged = new Map<string, Channel>();
  for (const channel of lists.flatMap(({ listed }) => listed)) {
    const id = `${channel.isShard} ${channel.name.toString('latin1')}`;
    const known = merged.get(id);
    if (known === undefined) merged.set(id, channel);
    else known.subscribers += channel.subscribers;
  }
  const all = [...merged.values()].sort((a, b) => a.name.compare(b.name));
  return {
    channels: all.slice(0, LISTED_MAX).map(({ isShard, name, subscribers }) => ({
      name: shownShort(name),
      quoted: quoteBytes(name).replace(/^"([^\s"'\\]+)"$/, '$1'),
      isShard,
      subscribers,
    })),
    hasMore: all.length > LISTED_MAX || lists.some(({ hasMore }) => hasMore),
    problems,
  };
}

async function expectFewChannels(node: Master): Promise<void> {
  const info = parseInfo(String(await optional(node.command('INFO', 'stats'))));
  const field = (name: string) => Number(infoField(info, name) ?? 0);
  const count = field('pubsub_channels') + field('pubsubshard_channels');
  if (count > UNFILTERED_MAX)
    throw new HttpError(400, `${count} channels are too many to list. Enter a pattern.`);
}

/** Each node lists its first names in order, so the first of the merged list have complete counts. */
async function listOn(node: Master, match: string, isShard: boolean) {
  const prefix = isShard ? 'SHARD' : '';
  const names = (await node.command('PUBSUB', `${prefix}CHANNELS`, match)) as Buffer[];
  const first = names.sort(Buffer.compare).slice(0, LISTED_MAX);
  const counts = (await node.command('PUBSUB', `${prefix}NUMSUB`, ...first)) as Reply[];
  const listed = first.map(
    (name, i): Channel => ({ name, isShard, subscribers: Number(counts[2 * i + 1]) }),
  );
  return { listed, hasMore: names.length > LISTED_MAX };
}
