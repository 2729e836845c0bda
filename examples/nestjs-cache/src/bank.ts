import { Injectable, Logger, NotFoundException } from '@nestjs/common';

const RATES = new Map([
  ['usd', 1.1],
  ['gbp', 0.85],
]);

/** Stands for a slow external service. */
@Injectable()
export class Bank {
  private readonly logger = new Logger(Bank.name);

  async rateOf(currency: string): Promise<number> {
    const rate = RATES.get(currency);
    if (rate === undefined) throw new NotFoundException(`There is no rate for ${currency}.`);
    return rate;
  }

  async notify(message: string): Promise<void> {
    this.logger.log(message);
  }
}
