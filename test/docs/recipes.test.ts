/**
 * Runs the code of docs/recipes.md in two ways. First each recipe runs as printed, and every `console.log` must
 * print the value in its comment. Then the recipe's functions (the code above `// Example`) are called from many
 * connections at once, to check the guarantee that the page gives. `sleep` advances the server's manual clock.
 */
import { readFileSync } from 'node:fs';
import { inspect, isDeepStrictEqual } from 'node:util';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createServer, type RespdServer } from '../../src/index.js';

const PAGE = readFileSync(new URL('../../docs/recipes.md', import.meta.url), 'utf8');
const RECIPE = /<!-- recipe: (.*?) -->\n```js\n([\s\S]*?)```/g;
const RECIPES = [...PAGE.matchAll(RECIPE)].map(([, name, code]) => ({ name, code: code! }));
/** A `console.log` line; the group is the expected output in its comment. */
const PRINTED = /console\.log\(.*\);\s*\/\/ (.*)$/gm;

const CALLERS = 10;

type Run = (
  redis: Redis,
  sleep: (ms: number) => void,
  console?: { log(value: unknown): void },
) => Promise<unknown>;
const AsyncFunction = (async () => {}).constructor as new (...parts: string[]) => Run;

let server: RespdServer;
let redis: Redis;
let clients: Redis[];

beforeEach(async () => {
  server = await createServer({ clock: 'manual' });
  clients = Array.from({ length: CALLERS }, () => new Redis(server.url));
  redis = clients[0]!;
  await Promise.all(clients.map((client) => client.ping()));
});

afterEach(async () => {
  for (const client of clients) client.disconnect();
  await server.close();
});

describe('the recipes of the documentation', () => {
  it('are there', () => {
    expect(RECIPES.map(({ name }) => name)).toEqual([
      'queue',
      'leaderboard',
      'rate limiter',
      'consumer group',
    ]);
  });

  it.each(RECIPES)('do what they say: $name', async ({ code }) => {
    const wanted = [...code.matchAll(PRINTED)].map(([, comment]) => literal(comment!));
    const printed: unknown[] = [];
    await new AsyncFunction('redis', 'sleep', 'console', code)(redis, sleep, {
      log: (value) => void printed.push(value),
    });
    expect(wanted.length).toBeGreaterThan(0);
    if (!isDeepStrictEqual(printed, wanted)) expect(inspect(printed)).toBe(inspect(wanted));
  });
});

describe('with concurrent callers', () => {
  const items = Array.from({ length: 5 * CALLERS }, (_, i) => `item ${i % 7}`);

  it('the queue gives each job to one worker, and retries the jobs of crashed workers', async () => {
    const workers = await callersOf<{
      addJob(task: string): Promise<void>;
      takeJob(): Promise<{ task: string; finish(): Promise<number> } | null>;
    }>('queue');
    await Promise.all(items.map((item, i) => workers[i % CALLERS]!.addJob(item)));
    const abandoned = await Promise.all(workers.map((worker) => worker.takeJob()));
    const drain = () =>
      drainAll(workers, async (worker) => {
        const job = await worker.takeJob();
        await job?.finish();
        return job?.task;
      });

    sleep(29_999);
    const beforeExpiry = await drain();
    sleep(1);
    const afterExpiry = await drain();
    expect(afterExpiry).toEqual(abandoned.map((job) => job!.task).sort());
    expect([...beforeExpiry, ...afterExpiry].sort()).toEqual(items.toSorted());
    expect(server.keys()).toEqual([]);
  });

  it('the leaderboard loses no points, and returns the rank that belongs to the score', async () => {
    const callers = await callersOf<{
      addPoints(player: string, points: number): Promise<{ score: number; place: number }>;
    }>('leaderboard');
    await callers[0]!.addPoints('bob', 5.5);
    const results = await Promise.all(callers.map((caller) => caller.addPoints('ada', 1)));
    expect(results.sort((a, b) => a.score - b.score)).toEqual(
      callers.map((_, i) => ({ score: i + 1, place: i < 5 ? 2 : 1 })),
    );
  });

  it('the rate limiter allows three requests in any ten seconds', async () => {
    const callers = await callersOf<{ isAllowed(user: string): Promise<boolean> }>('rate limiter');
    const burst = async (user: string) =>
      (await Promise.all(callers.map((caller) => caller.isAllowed(user)))).filter(Boolean).length;
    expect(await burst('bob')).toBe(3);

    expect(await callers[0]!.isAllowed('ada')).toBe(true);
    sleep(6000);
    expect(await burst('ada')).toBe(2);
    sleep(3999);
    expect(await burst('ada')).toBe(0);
    sleep(1);
    expect(await burst('ada')).toBe(1);
  });

  it('the consumer group takes over the entries of crashed consumers, and no others', async () => {
    const workers = await callersOf<{
      joinGroup(): Promise<void>;
      nextOrder(worker: string): Promise<[id: string, fields: string[]] | null>;
      finishOrder(id: string): Promise<number>;
    }>('consumer group');
    const ids = await Promise.all(items.map((item) => redis.xadd('orders', '*', 'item', item)));
    await Promise.all(workers.map((worker) => worker.joinGroup()));
    const abandoned = await Promise.all(workers.map((one, i) => one.nextOrder(`crashed ${i}`)));
    const drain = () =>
      drainAll(workers, async (worker) => {
        const [id] = (await worker.nextOrder(`worker ${workers.indexOf(worker)}`)) ?? [];
        if (id !== undefined) await worker.finishOrder(id);
        return id;
      });

    sleep(29_999);
    const beforeExpiry = await drain();
    sleep(1);
    const afterExpiry = await drain();
    expect(afterExpiry).toEqual(abandoned.map((entry) => entry![0]).sort());
    expect([...beforeExpiry, ...afterExpiry].sort()).toEqual(ids.sort());
    expect((await redis.xpending('orders', 'shop'))[0]).toBe(0);
  });
});

function sleep(ms: number): void {
  server.advance(ms);
}

/** The functions that a recipe defines, once for each connection. */
function callersOf<Functions>(name: string): Promise<Functions[]> {
  const definitions = RECIPES.find((recipe) => recipe.name === name)!.code.split('// Example')[0]!;
  const names = definitions.match(/(?<=^(async )?function )\w+/gm)!;
  const define = new AsyncFunction('redis', `${definitions}return { ${names.join(', ')} };`);
  return Promise.all(clients.map((client) => define(client, sleep) as Promise<Functions>));
}

/** Runs all workers at once, each until `work` returns undefined. @returns all results, sorted */
async function drainAll<Worker>(
  workers: readonly Worker[],
  work: (worker: Worker) => Promise<string | undefined>,
): Promise<string[]> {
  const results: string[] = [];
  await Promise.all(
    workers.map(async (worker) => {
      for (let one = await work(worker); one !== undefined; one = await work(worker))
        results.push(one);
    }),
  );
  return results.sort();
}

/** Evaluates the JavaScript literal in a comment. */
function literal(comment: string): unknown {
  return new Function(`return (${comment.trim()});`)();
}
