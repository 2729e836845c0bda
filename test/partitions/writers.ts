/**
 * Clients that push serial numbers onto lists, and the audit of those lists. Every server has its
 * own clients, with and without WAIT, which follow no redirection. So any server that considers
 * itself the master gets writes, on either side of a partition.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { ask, type RespClient } from '../support/resp-client.js';
import { until } from '../support/wait.js';
import type { Host } from './host.js';

const PAUSE_MS = 50;
/** No master has more than one replica, so this counts all of them. */
const WAIT = 'WAIT 1 500';

interface Writer {
  readonly host: Host;
  readonly key: string;
  readonly waits: boolean;
}

interface Write {
  readonly serial: number;
  readonly writer: Writer;
  outcome: 'unanswered' | 'refused' | 'acknowledged' | 'confirmed';
}

export class Writers {
  private readonly writes: Write[] = [];
  private readonly loops: Promise<void>[] = [];
  private isClosed = false;

  add(host: Host, key: string): void {
    for (const waits of [false, true]) this.loops.push(this.loop({ host, key, waits }));
  }

  /** Waits until one of the hosts has given this outcome to a write that is sent from now on. */
  next(outcome: Write['outcome'], key: string, ...hosts: Host[]): Promise<void> {
    const first = this.writes.length;
    const matches = (write: Write) =>
      write.outcome === outcome && write.writer.key === key && hosts.includes(write.writer.host);
    return until(() => this.writes.slice(first).some(matches), {
      intervalMs: PAUSE_MS,
      describe: () => `a write to ${key} to be ${outcome} by ${hosts.map(({ ip }) => ip)}`,
    });
  }

  /** @param replaced the only masters that may have lost writes, and only unconfirmed ones */
  audit(key: string, list: readonly number[], replaced: ReadonlySet<Host>): void {
    const kept = new Set(list);
    const faults: Record<string, number> = {};
    const count = (fault: string, { host }: Writer) => {
      const name = `${fault}, sent to ${host.ip}`;
      faults[name] = (faults[name] ?? 0) + 1;
    };
    for (const { outcome, serial, writer } of this.writes) {
      if (writer.key !== key) continue;
      const isOwed =
        outcome === 'confirmed' || (outcome === 'acknowledged' && !replaced.has(writer.host));
      if (isOwed && !kept.has(serial)) count(`${outcome} but lost`, writer);
      if (outcome === 'refused' && kept.has(serial)) count('refused but stored', writer);
    }
    const latest = new Map<Writer, number>();
    for (const serial of list) {
      const { writer } = this.writes[serial];
      if (serial <= (latest.get(writer) ?? -1)) count('duplicated or reordered', writer);
      latest.set(writer, serial);
    }
    expect.soft(faults, `writes to ${key}`).toEqual({});
  }

  /** Waits for the outstanding replies. */
  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.all(this.loops);
  }

  private async loop(writer: Writer): Promise<void> {
    let client: RespClient | undefined;
    while (!this.isClosed) {
      try {
        client ??= await writer.host.process.connect();
        await this.write(client, writer);
      } catch {
        // The server is down, or has disconnected its clients.
        client = undefined;
      }
      await sleep(PAUSE_MS);
    }
    client?.close();
  }

  private async write(client: RespClient, writer: Writer): Promise<void> {
    const write: Write = { serial: this.writes.length, writer, outcome: 'unanswered' };
    this.writes.push(write);
    const isStored = (await client.send('RPUSH', writer.key, write.serial)).kind === 'integer';
    write.outcome = isStored ? 'acknowledged' : 'refused';
    if (isStored && writer.waits && (await ask(client, WAIT)) === ':1') write.outcome = 'confirmed';
  }
}
