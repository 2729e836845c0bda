/** Outages, faults by key, exact replies and initial data, as a user of the package meets them. */
import { expect, test } from 'vitest';
import { run, write } from './project.js';

test('a single server has outages, keeps its data whole, and reports dropped initial data', () => {
  write('open-multi.redis', 'SET a 1\nMULTI\nSET b 1\n');
  write(
    'outages.mjs',
    `import assert from 'node:assert/strict';
    import { Redis } from 'ioredis';
    import { createServer } from 'respd';

    const server = await createServer();
    const redis = new Redis(server.url).on('error', () => {});
    server.call('TS.CREATE', 'raw');
    server.call('TS.CREATE', 'sum');
    server.call('TS.CREATERULE', 'raw', 'sum', 'AGGREGATION', 'sum', 10);
    server.restore(server.snapshot());
    await server.kill();
    const added = redis.call('TS.MADD', 'raw', 1, 5, 'raw', 10, 0);
    await server.restart();
    await added;
    assert.deepEqual(server.call('TS.RANGE', 'sum', '-', '+'), [[0, '5']]);

    await server.pause();
    const held = redis.incr('n');
    await server.waitFor({ blocked: 1 });
    await server.resume();
    assert.equal(await held, 1);
    await server.dropConnections();
    server.delay({ ms: 5, key: 'user:*' });
    server.fail({ key: 'user:*' });
    await assert.rejects(redis.eval("return redis.call('GET', 'user:1')", 0), /on purpose/);

    server.call('SET', 'bytes', Buffer.from('ff00c8', 'hex'));
    assert.equal(server.callWith({ buffers: true }, 'GET', 'bytes').toString('hex'), 'ff00c8');
    assert.equal(server.callWith({ bigints: true }, 'INCRBY', 'n', 2n ** 60n), 2n ** 60n + 1n);
    assert.equal(server.call('EVAL', 'return 7', 0), 7);
    assert.throws(() => server.call('SET', 'k', undefined), TypeError);
    await assert.rejects(createServer({ dataFile: 'open-multi.redis' }), { line: 2 });
    redis.disconnect();
    await server.close();
    console.log('done');`,
  );
  expect(run('node', 'outages.mjs')).toBe('done\n');
});
