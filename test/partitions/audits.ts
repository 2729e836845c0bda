/** Compares what a client was told with what the master has, or with what the client saw later. */
import { until } from '../support/wait.js';
import type { Client, Write } from './applications.js';
import type { Host } from './host.js';

export interface Audit {
  /** Acknowledged writes that have had no lasting effect. */
  readonly lost: Write[];
  readonly appliedTwice: number;
}

function compare(acknowledged: readonly Write[], applied: readonly number[]): Audit {
  const kept = new Set(applied);
  const lost = acknowledged.filter(({ serial }) => !kept.has(serial));
  return { lost, appliedTwice: applied.length - kept.size };
}

/** The list has the client's name. */
export async function auditList({ name, writes }: Client, master: Host): Promise<Audit> {
  const acknowledged = [...writes];
  const reply = await master.text(`LRANGE ${name} 0 -1`);
  if (reply.startsWith('-')) throw new Error(`${master.ip} replies to LRANGE with ${reply}`);
  return compare(acknowledged, (reply.match(/\d+/g) ?? []).map(Number));
}

/** Waits until the worker has completed all jobs, so the writes must have been stopped. */
export async function auditJobs({ jobRuns, name, writes }: Client, master: Host): Promise<Audit> {
  const acknowledged = [...writes];
  const unfinished = ['wait', 'active', 'delayed'].map((key) => `bull:${name}:${key}`);
  await master.until(`EXISTS ${unfinished.join(' ')}`, ':0');
  const failed = await master.text(`ZRANGE bull:${name}:failed 0 0`);
  if (failed)
    throw new Error(`A job has failed: ${await master.text(`HGETALL bull:${name}:${failed}`)}`);
  // The worker's last reports may still be in the pipe.
  let seen = -1;
  const isQuiet = () => {
    const before = seen;
    seen = jobRuns.length;
    return seen === before;
  };
  await until(isQuiet, { intervalMs: 200 });
  return compare(acknowledged, jobRuns);
}

/** An acquisition is lost if the lock was granted again within its TTL, counted from the request. */
export function auditLocks({ writes }: Client): Audit {
  const holders = new Map<string, Write>();
  const grantOf = (write: Write) => write.reply as { lock: string; expiresAt: number };
  const lost: Write[] = [];
  for (const write of writes) {
    const holder = holders.get(grantOf(write).lock);
    if (holder && write.at < grantOf(holder).expiresAt) lost.push(holder);
    holders.set(grantOf(write).lock, write);
  }
  return { lost, appliedTwice: 0 };
}
