import { describe, expect, it } from 'vitest';
import { readNodes, writeNodes } from '../../src/cluster/nodes-file.js';
import { newView } from './view.js';

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);
const C = 'c'.repeat(40);
const SHARD = '1'.repeat(40);
const OTHER_SHARD = '2'.repeat(40);

/** As Redis 7.2 writes it. */
const FILE = `${C} 127.0.0.1:7003@17003,,tls-port=0,shard-id=${SHARD} slave ${A} 0 1797878877748 2 connected
${B} 127.0.0.1:7002@17002,b.example,tls-port=8002,nodename=bee,shard-id=${OTHER_SHARD} master,fail? - 1797878877747 1797878876742 1 connected 5001-5005 5007 6000-16383
${A} 127.0.0.1:7000@17000,,tls-port=0,shard-id=${SHARD} myself,master - 0 1797878876000 2 connected 0-5000 [7-<-${B}] [9->-${B}]
vars currentEpoch 5 lastVoteEpoch 4
`;

const read = (text: string) => {
  const view = newView();
  readNodes(text, view);
  return view;
};

describe('nodes.conf', () => {
  it("keeps a master's last import, skips a later version, and names a damaged line", () => {
    const line = `vars lastImport 1,${A},2,0123456789abcd,52110\n`;
    const view = read(line + FILE);
    expect(view.myself.lastImport).toEqual({ epoch: 2, history: '0123456789abcd', offset: 52110 });
    expect(writeNodes(view)).toContain(line);
    expect(writeNodes(read(`vars lastImport 2,other\n${FILE}`))).not.toContain('lastImport');
    expect(() => read(line.replace('52110', '5x') + FILE)).toThrow("line 1: offset '5x'");
  });

  it('is read as Redis 7.2 writes it', () => {
    const view = read(FILE);
    expect(view.myself.id).toBe(A);
    expect([...view.nodes.keys()].sort()).toEqual([A, B, C]);
    expect([view.currentEpoch, view.lastVoteEpoch]).toEqual([5, 4]);
    const b = view.nodes.get(B)!;
    expect(b).toMatchObject({
      hostname: 'b.example',
      nodeName: 'bee',
      tlsPort: 8002,
      slotCount: 10390,
    });
    expect(b.isWorking).toBe(false);
    expect(view.nodes.get(C)!.master).toBe(view.myself);
    expect(view.slots.importing.get(7)).toBe(b);
    expect(view.slots.migrating.get(9)).toBe(b);
  });

  it('round-trips through writing and reading', () => {
    const text = writeNodes(read(FILE));
    expect(writeNodes(read(text))).toBe(text);
    expect(text).toContain(
      `${B} 127.0.0.1:7002@17002,b.example,tls-port=8002,nodename=bee,shard-id=${OTHER_SHARD} ` +
        'master,fail? - 0 0 1 disconnected 5001-5005 5007 6000-16383\n',
    );
    expect(text).toContain(`connected 0-5000 [7-<-${B}] [9->-${B}]\n`);
  });

  it.each([
    ['Redis 3', '127.0.0.1:7002'],
    ['Redis 4 to 6.2', '127.0.0.1:7002@17002'],
    ['Redis 7.0', '127.0.0.1:7002@17002,b.example'],
    ['a version to come', '127.0.0.1:7002@17002,,tcp-port=7002,tls-port=0,color=red'],
  ])('is read as %s writes it', (_, address) => {
    const view = read(
      `${B} ${address} master - 0 0 9 connected\n${A} :0@0 myself,master - 0 0 1 connected`,
    );
    expect(view.nodes.get(B)).toMatchObject({
      ip: '127.0.0.1',
      port: 7002,
      tlsPort: 0,
      busPort: 17002,
    });
    expect(view.nodes.get(B)!.shardId).not.toBe('');
    expect(view.currentEpoch).toBe(9);
  });

  it("puts a replica in its master's shard, regardless of its own shard-id", () => {
    const view = read(FILE.replace(`shard-id=${SHARD} slave`, `shard-id=${OTHER_SHARD} slave`));
    expect(view.nodes.get(C)!.shardId).toBe(SHARD);
  });

  it.each([
    ['myself,master', 'master', "no node is 'myself'"],
    ['master,fail?', 'mister', "line 2: unknown flag 'mister'"],
    ['0-5000', '0-16384', 'line 3: slot 16384 is out of range'],
    ['0-5000', 'x', "line 3: invalid slot 'x'"],
    [`${C} 127`, 'short 127', "line 1: invalid node ID 'short'"],
    [` 2 connected 0-5000 [7-<-${B}] [9->-${B}]`, '', 'line 3: it has fewer than 8 fields'],
    [
      'currentEpoch 5',
      'currentEpoch 99999999999999999999',
      "line 4: currentEpoch '99999999999999999999' is not a number",
    ],
  ])('is refused as a whole with %s changed to %s', (before, after, message) => {
    const view = newView();
    const { id } = view.myself;
    expect(() => readNodes(FILE.replace(before, after), view)).toThrow(message);
    expect([...view.nodes.keys()]).toEqual([id]);
  });
});
