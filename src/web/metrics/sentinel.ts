/** The `/metrics` of a Sentinel: the state of the masters that it monitors. */

import { type Link, optional, type Reply } from '../../server/network/link.js';
import { type InfoFields, infoParts } from '../../text/info-text.js';
import type { Metrics, Sample } from './metric-set.js';

/** Field of SENTINEL MASTER -> metric name. */
const FIELDS = {
  'num-slaves': 'slaves',
  quorum: 'setting_ckquorum',
  'failover-timeout': 'setting_failover_timeout',
  'parallel-syncs': 'setting_parallel_syncs',
  'down-after-milliseconds': 'setting_down_after_milliseconds',
  'config-epoch': 'config_epoch',
} as const;

export async function addSentinel(metrics: Metrics, info: InfoFields, link: Link): Promise<void> {
  const samples = new Map<string, Sample[]>();
  for (const [field, text] of info.get('sentinel') ?? []) {
    if (field.startsWith('sentinel_')) metrics.gauge(field, `INFO's ${field}`, Number(text));
    else {
      for await (const [name, ...sample] of ofMaster(infoParts(text), link)) {
        samples.set(name, [...(samples.get(name) ?? []), sample]);
      }
    }
  }
  for (const [name, all] of samples) {
    metrics.add('gauge', `sentinel_master_${name}`, `Per monitored master: ${name}.`, all);
  }
}

async function* ofMaster(
  { address = '', name = '', sentinels, status = '' }: Record<string, string>,
  link: Link,
): AsyncGenerator<[name: string, labels: Record<string, string>, value: number]> {
  const labels = { master_name: name, master_address: address };
  const ask = (subcommand: string) => link.command('SENTINEL', subcommand, name);
  yield ['status', { ...labels, master_status: status }, Number(status === 'ok')];
  yield ['sentinels', labels, Number(sentinels)];
  const master = await optional(ask('MASTER'));
  if (master === null) return;
  for (const [field, metric] of Object.entries(FIELDS))
    yield [metric, labels, Number(fieldOf(master, field))];
  yield [
    'last_ok_ping_reply_seconds',
    labels,
    Number(fieldOf(master, 'last-ok-ping-reply')) / 1000,
  ];
  yield ['ok_slaves', labels, countUp(await optional(ask('REPLICAS')))];
  yield ['ok_sentinels', labels, 1 + countUp(await optional(ask('SENTINELS')))];
  const message = await ask('CKQUORUM').then(String, (error: Error) => error.message);
  yield ['ckquorum_status', { master_name: name, message }, Number(message.startsWith('OK'))];
}

function fieldOf(instance: Reply, name: string): string {
  const words = (instance as Reply[]).map(String);
  return words[words.findIndex((word, i) => i % 2 === 0 && word === name) + 1]!;
}

function countUp(instances: Reply): number {
  return ((instances ?? []) as Reply[]).filter((each) => !fieldOf(each, 'flags').includes('s_down'))
    .length;
}
