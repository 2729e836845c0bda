import { once } from 'node:events';
import { afterAll, beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { getQueueToken } from '@nestjs/bullmq';
import type { INestApplication } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import type { Queue } from 'bullmq';
import { server } from 'respd/test';
import request from 'supertest';
import { AppModule } from '../src/app.module.js';
import { Bank } from '../src/bank.js';
import { RATE_TTL_MS } from '../src/rate-cache.js';
import { REMINDER_DELAY_MS } from '../src/rates.controller.js';
import { REMINDERS, RemindersProcessor } from '../src/reminders.processor.js';

const bank = { rateOf: jest.fn<Bank['rateOf']>(), notify: jest.fn<Bank['notify']>() };
let app: INestApplication;

beforeAll(async () => {
  const module = await Test.createTestingModule({ imports: [AppModule] })
    .overrideProvider(Bank)
    .useValue(bank)
    .compile();
  app = await module.createNestApplication().init();
});
beforeEach(async () => {
  await server.reset(); // Also takes Date back.
  bank.rateOf.mockReset().mockResolvedValue(1.1);
  bank.notify.mockReset();
});
afterAll(() => app.close());

async function getRate(): Promise<number> {
  const { body } = await request(app.getHttpServer()).get('/rates/usd').expect(200);
  return body.rate;
}

async function askForReminder(): Promise<void> {
  await request(app.getHttpServer()).post('/rates/usd/reminder').expect(201);
  // The worker must be waiting for the job before the clocks jump.
  await server.waitFor({ blocked: 1 });
}

test('a rate is cached', async () => {
  expect([await getRate(), await getRate()]).toEqual([1.1, 1.1]);
  expect(bank.rateOf).toHaveBeenCalledTimes(1);
});

test('an expired rate is fetched, and cached again', async () => {
  await getRate();
  bank.rateOf.mockResolvedValue(1.2);
  await server.advance(RATE_TTL_MS, { moveDate: true });

  expect([await getRate(), await getRate()]).toEqual([1.2, 1.2]);
  expect(bank.rateOf).toHaveBeenCalledTimes(2);
});

test('a rate is served although the cache fails', async () => {
  await getRate();
  await server.fail({ command: 'get' });

  expect(await getRate()).toBe(1.1);
  expect(bank.rateOf).toHaveBeenCalledTimes(2);
});

test('a reminder is still waiting an hour before it is due', async () => {
  await askForReminder();
  await server.advance(REMINDER_DELAY_MS - 3_600_000, { moveDate: true });
  await server.waitFor({ blocked: 1 });

  expect(await app.get<Queue>(getQueueToken(REMINDERS)).getDelayedCount()).toBe(1);
});

test('a reminder is sent after a day', async () => {
  const completed = once(app.get(RemindersProcessor).worker, 'completed');
  await askForReminder();
  await server.advance(REMINDER_DELAY_MS, { moveDate: true });
  await completed;

  expect(bank.notify.mock.calls).toEqual([['A euro now buys 1.1 usd.']]);
});
