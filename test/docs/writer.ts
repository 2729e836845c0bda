/** A client that adds numbers to a set, and notes the longest time between two acknowledgments. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { expect } from 'vitest';

export class Writer {
  longestGapMs = 0;
  private readonly acknowledged: string[] = [];
  private readonly done: Promise<void>;
  private isStopped = false;

  constructor(private readonly redis: Redis) {
    redis.on('error', () => {});
    this.done = this.write();
  }

  private async write(): Promise<void> {
    for (let n = 0, lastMs = performance.now(); !this.isStopped; n++) {
      if ((await this.redis.sadd('numbers', n).catch(() => undefined)) !== undefined) {
        this.acknowledged.push(`${n}`);
        this.longestGapMs = Math.max(this.longestGapMs, performance.now() - lastMs);
        lastMs = performance.now();
      }
      await sleep(10);
    }
  }

  /** Waits for one more acknowledgment. */
  async progress(): Promise<void> {
    const before = this.acknowledged.length;
    await expect.poll(() => this.acknowledged.length).toBeGreaterThan(before);
  }

  async expectAllKept(): Promise<void> {
    const { acknowledged } = this;
    await this.progress();
    this.isStopped = true;
    await this.done;
    const kept = new Set(await this.redis.smembers('numbers'));
    expect(acknowledged.filter((number) => !kept.has(number))).toEqual([]);
  }

  close(): void {
    this.isStopped = true;
    this.redis.disconnect();
  }
}
