import { Processor, WorkerHost } from '@nestjs/bullmq';
import { Inject } from '@nestjs/common';
import type { Job } from 'bullmq';
import { Bank } from './bank.js';

export const REMINDERS = 'reminders';

export interface Reminder {
  currency: string;
}

@Processor(REMINDERS)
export class RemindersProcessor extends WorkerHost {
  constructor(@Inject(Bank) private readonly bank: Bank) {
    super();
  }

  async process({ data: { currency } }: Job<Reminder>): Promise<void> {
    await this.bank.notify(`A euro now buys ${await this.bank.rateOf(currency)} ${currency}.`);
  }
}
