import { expect, test } from 'vitest';
import { silentLog } from '../../../src/server/log/silent-log.js';
import {
  AcceptQueueWatch,
  longestBacklog,
  SOMAXCONN,
} from '../../../src/server/network/accept-queue.js';
import { Opened } from '../../support/opened.js';
import { execFileSync } from '../../support/run-sync.js';

const opened = new Opened();

test('more clients than tcp-backlog can connect while the server is too busy to accept them', async () => {
  const { port } = await opened.server({ 'tcp-backlog': 1 });
  const program = `Promise.all(Array.from({ length: 100 }, () => events.once(net.connect(${port}, '127.0.0.1'), 'connect')))
    .then((all) => process.stdout.write(String(all.length), () => process.exit()))`;
  expect(
    execFileSync(process.execPath, ['-e', program], { encoding: 'utf8', timeout: 50_000 }),
  ).toBe('100');
});

test('the backlog fits 16 bits on macOS, and is not limited to them on Linux', () => {
  expect(Int16Array.of(longestBacklog('darwin'))[0]).toBe(32_767);
  expect(longestBacklog('linux')).toBeGreaterThan(65_535);
});

test('a somaxconn overflow is logged once, and overflows of other programs are ignored', () => {
  const lines: string[] = [];
  let overflows = 7;
  const watch = new AcceptQueueWatch(
    { ...silentLog, warning: (line) => lines.push(line) },
    (path) =>
      path === SOMAXCONN ? '128\n' : `TcpExt: TW ListenOverflows\nTcpExt: 1 ${overflows}\n`,
  );
  const storm = (accepted: number, dropped: number) => {
    overflows += dropped;
    for (let i = 0; i < accepted; i++) watch.accepted();
    watch.cron();
    watch.cron();
    return lines.length;
  };
  expect([storm(500, 0), storm(100, 1), storm(100, 1), storm(129, 1), storm(129, 1)]).toEqual([
    0, 0, 0, 1, 1,
  ]);
  expect(lines[0]).toMatch(/More than 128 connections.*somaxconn/);
});
