import { createKeyv } from '@keyv/redis';
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import type { Keyv } from 'keyv';
import { Bank } from './bank.js';

export const RATE_TTL_MS = 10 * 60_000;

@Injectable()
export class RateCache implements OnModuleDestroy {
  private readonly store: Keyv;

  constructor(
    @Inject(Bank) private readonly bank: Bank,
    @Inject(ConfigService) config: ConfigService,
  ) {
    this.store = createKeyv(config.getOrThrow<string>('REDIS_URL'));
  }

  async rateOf(currency: string): Promise<number> {
    const key = `rate:${currency}`;
    // A failed read counts as a miss.
    const cached = await this.store.get<number>(key).catch(() => undefined);
    if (cached !== undefined) return cached;
    const rate = await this.bank.rateOf(currency);
    await this.store.set(key, rate, RATE_TTL_MS);
    return rate;
  }

  onModuleDestroy(): Promise<void> {
    return this.store.disconnect();
  }
}
