import { InjectQueue } from '@nestjs/bullmq';
import { Controller, Get, Inject, Param, Post } from '@nestjs/common';
import type { Queue } from 'bullmq';
import { RateCache } from './rate-cache.js';
import { REMINDERS, type Reminder } from './reminders.processor.js';

export const REMINDER_DELAY_MS = 24 * 3_600_000;

@Controller('rates')
export class RatesController {
  constructor(
    @Inject(RateCache) private readonly rates: RateCache,
    @InjectQueue(REMINDERS) private readonly reminders: Queue<Reminder>,
  ) {}

  @Get(':currency')
  async rate(@Param('currency') currency: string): Promise<{ rate: number }> {
    return { rate: await this.rates.rateOf(currency) };
  }

  /** Sends tomorrow's rate in a day. */
  @Post(':currency/reminder')
  async remind(@Param('currency') currency: string): Promise<void> {
    await this.reminders.add('rate', { currency }, { delay: REMINDER_DELAY_MS });
  }
}
