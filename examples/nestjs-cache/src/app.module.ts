import { BullModule } from '@nestjs/bullmq';
import { Module } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { Bank } from './bank.js';
import { RateCache } from './rate-cache.js';
import { RatesController } from './rates.controller.js';
import { REMINDERS, RemindersProcessor } from './reminders.processor.js';

@Module({
  imports: [
    ConfigModule.forRoot({ isGlobal: true }),
    BullModule.forRootAsync({
      inject: [ConfigService],
      useFactory: (config: ConfigService) => ({
        connection: { url: config.getOrThrow<string>('REDIS_URL') },
      }),
    }),
    BullModule.registerQueue({ name: REMINDERS }),
  ],
  controllers: [RatesController],
  providers: [Bank, RateCache, RemindersProcessor],
})
export class AppModule {}
