/**
 * Slow transfers of long requests and replies: they do not count as idle time, and cost linear
 * work.
 */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { type SlowClient, SlowRig } from '../../support/slow-client.js';

const KB = 1024;
const MB = 1024 * KB;
const READ = Buffer.alloc(64 * KB, 'v');
let rig: SlowRig;

afterEach(() => rig.close());

async function sendBytes(client: SlowClient, bytes: number): Promise<void> {
  for (let sent = 0; sent < bytes; sent += READ.length) client.send(READ);
  await expect.poll(() => client.isRead && client.unreadBytes === 0, { interval: 1 }).toBe(true);
  await rig.settle();
}

/** Counts the bytes of the buffers that are allocated from now on. */
function countAllocations(): () => number {
  const allocate = vi.spyOn(Buffer, 'allocUnsafeSlow');
  return () => {
    const bytes = allocate.mock.calls.reduce((sum, [size]) => sum + size, 0);
    allocate.mockRestore();
    return bytes;
  };
}

describe('timeout', () => {
  test('spares a client while it sends a long request, and closes it once it stops', async () => {
    rig = new SlowRig({ timeout: 2 });
    const client = rig.connect();
    client.send(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${MB}\r\n`);
    for (let second = 0; second < 8; second++) {
      await sendBytes(client, READ.length);
      await rig.advance(1000);
    }
    expect(client.isClosed).toBe(false);
    await rig.advance(3000);
    expect(client.isClosed).toBe(true);
  });

  test('spares a client that sends empty lines', async () => {
    rig = new SlowRig({ timeout: 2 });
    const client = rig.connect();
    for (let second = 0; second < 5; second++) {
      await rig.ask(client, '');
      await rig.advance(1000);
    }
    expect(client.isClosed).toBe(false);
  });

  test('spares a client while it reads a long reply, and closes it once it stops', async () => {
    rig = new SlowRig({ timeout: 2 });
    const client = rig.connect();
    await rig.ask(client, `SETRANGE k ${4 * MB} v`);
    client.stopReading();
    await rig.ask(client, 'GET k');
    for (let second = 0; second < 8; second++) {
      client.read();
      client.stopReading();
      await rig.settle();
      await rig.advance(1000);
    }
    expect(client.received).toBeLessThan(4 * MB);
    expect(client.isClosed).toBe(false);
    await rig.advance(3000);
    expect(client.isClosed).toBe(true);
  });
});

describe('the query buffer', () => {
  test.each([
    { how: 'slowly', pauseMs: 1000 },
    { how: 'with pauses that count as idle', pauseMs: 3000 },
  ])('is allocated once for a long value that arrives $how', async ({ pauseMs }) => {
    rig = new SlowRig();
    const client = rig.connect();
    const allocated = countAllocations();
    client.send(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${16 * MB}\r\n`);
    for (let i = 0; i < 8; i++) {
      await sendBytes(client, 2 * MB);
      await rig.advance(pauseMs);
    }
    expect(allocated()).toBeLessThan(17 * MB);
    expect(await rig.ask(client, '')).toBe('+OK\r\n');
  });

  test.each([
    { follows: '', copies: 1 },
    { follows: 'DEL other\r\n', copies: 2 },
  ])('becomes the value unless another request follows in it: $follows', async (row) => {
    rig = new SlowRig();
    const client = rig.connect();
    const allocated = countAllocations();
    client.send(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${9 * MB}\r\n`);
    await sendBytes(client, 9 * MB);
    client.send(`\r\n${row.follows}`);
    await expect.poll(() => client.text, { interval: 1 }).toMatch(/^\+OK/);
    expect(Math.floor(allocated() / (9 * MB))).toBe(row.copies);
    const other = rig.connect();
    // The client's next request must not land in the value.
    await rig.ask(client, `ECHO ${'x'.repeat(100)}`);
    expect(await rig.ask(other, 'APPEND k end')).toBe(`:${9 * MB + 3}\r\n`);
    expect(await rig.ask(other, 'GETRANGE k 0 3')).toBe('$4\r\nvvvv\r\n');
    expect(await rig.ask(other, 'GETRANGE k -4 -1')).toBe('$4\r\nvend\r\n');
  });

  test('grows geometrically for a request of many long arguments', async () => {
    rig = new SlowRig();
    const client = rig.connect();
    const allocated = countAllocations();
    client.send('*101\r\n$6\r\nEXISTS\r\n');
    for (let i = 0; i < 100; i++) {
      client.send(`$${128 * KB}\r\n`);
      await sendBytes(client, 128 * KB);
      client.send('\r\n');
    }
    await expect.poll(() => client.text, { interval: 1 }).toBe(':0\r\n');
    expect(allocated()).toBeLessThan(4 * 100 * 128 * KB);
  });
});

test('MONITOR shows a long binary value whole', async () => {
  rig = new SlowRig();
  const [monitor, client] = [rig.connect(), rig.connect()];
  await rig.ask(monitor, 'MONITOR');
  const count = 20_000;
  client.send(`*2\r\n$4\r\nECHO\r\n$${4 * count}\r\n`);
  client.send(Buffer.from(`${'a"\n\xff'.repeat(count)}\r\n`, 'latin1'));
  const end = `] "ECHO" "${'a\\"\\n\\xff'.repeat(count)}"\r\n`;
  await expect.poll(() => monitor.text.endsWith(end)).toBe(true);
});
