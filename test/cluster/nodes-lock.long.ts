/** nodes.conf.lock held by another container, where PIDs and addresses are meaningless. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { TcpProcess } from '../support/tcp-process.js';
import { Nodes } from './nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const TAKEN = 'already used by a different';

/** As in an image without the program `flock`. */
function hideFlock(): void {
  vi.stubEnv('PATH', opened.folder());
  onTestFinished(() => void vi.unstubAllEnvs());
}

/** The line of a node with pid 1 in another namespace, whose bus port cannot be reached from here. */
function writeForeignLine(dir: string, renewals: number, kind = 'lease'): void {
  writeFileSync(
    join(dir, 'nodes.conf.lock'),
    `1 127.0.0.1 0 elsewhere ${kind} token ${renewals}\n`,
  );
}

test.runIf(process.platform === 'linux')(
  'the flock is authoritative, whatever the lock file contains',
  async () => {
    const dir = opened.folder();
    const holder = await nodes.start({ dir });
    const path = join(dir, 'nodes.conf.lock');
    writeFileSync(path, readFileSync(path, 'latin1').replace(/^\S+ \S+ \S+/, '1 127.0.0.1 0'));
    await expect(nodes.start({ dir })).rejects.toThrow(TAKEN);
    await nodes.stop(holder);
    writeForeignLine(dir, 1, 'flock');
    const log: string[] = [];
    const again = await nodes.start({ dir, log: { notice: (line: string) => log.push(line) } });
    expect(again.id).toBe(holder.id);
    expect(log.join()).not.toContain('lease is renewed');
  },
);

test('without flock, a holder in the same namespace is found by its bus port', async () => {
  hideFlock();
  const dir = opened.folder();
  await nodes.start({ dir });
  expect(readFileSync(join(dir, 'nodes.conf.lock'), 'latin1')).toContain(' lease ');
  await expect(nodes.start({ dir })).rejects.toThrow(TAKEN);
  // Under another PID, the holder's descriptor says nothing.
  const path = join(dir, 'nodes.conf.lock');
  writeFileSync(path, readFileSync(path, 'latin1').replace(/^\d+/, String(process.ppid)));
  await expect(nodes.start({ dir })).rejects.toThrow(TAKEN);
});

test('a lease holds while it is renewed, and is taken over once it is not', async () => {
  const dir = opened.folder();
  writeForeignLine(dir, 1);
  const renew = (line: string) => line.includes('lease is renewed') && writeForeignLine(dir, 2);
  await expect(nodes.start({ dir, log: { notice: renew } })).rejects.toThrow(TAKEN);
  await nodes.start({ dir });
  const line = () => readFileSync(join(dir, 'nodes.conf.lock'), 'latin1');
  const first = line();
  expect(first).not.toContain('elsewhere');
  writeFileSync(join(dir, 'nodes.conf.lock'), `${first}?\n`);
  await expect.poll(line).not.toContain(first);
});

test('a node whose lease was taken over stops, and leaves the files to the new holder', async () => {
  hideFlock();
  const dir = opened.folder();
  const node = await nodes.start({ dir });
  writeForeignLine(dir, 1);
  writeFileSync(join(dir, 'nodes.conf'), 'theirs');
  await expect.poll(() => node.client.stream.destroyed).toBe(true);
  expect(node.log.join()).toContain('has taken over');
  expect(readFileSync(join(dir, 'nodes.conf'), 'latin1')).toBe('theirs');
  expect(readFileSync(join(dir, 'nodes.conf.lock'), 'latin1')).toContain('elsewhere');
});

test('SIGTERM while a node waits for the lease leaves its RDB file alone', async () => {
  const lines = ['cluster-enabled yes', `cluster-port ${await freePort()}`, 'save 3600 1'];
  const node = await TcpProcess.start(opened, 'respd', lines);
  await node.text('CLUSTER ADDSLOTSRANGE 0 16383');
  await node.until('SET kept 1', 'OK');
  await node.text('SAVE');
  await node.close();
  writeForeignLine(node.dir, 1);
  const start = node.run();
  await node.process.logs(/lease is renewed/);
  node.process.child.kill('SIGTERM');
  await expect(start).rejects.toThrow();
  expect(readFileSync(join(node.dir, 'dump.rdb'), 'latin1')).toContain('kept');
});
