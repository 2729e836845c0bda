/** The offset that a replica reports as fsynced (FACK), on a disk whose fsyncs the test completes. */
import { expect, test } from 'vitest';
import { FakeDisk } from '../../formats/aof/fake-disk.js';
import { FakeMaster, START } from '../../support/fake-master.js';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';
import { WaitingRig } from '../../support/waiting-rig.js';

const opened = new Opened();

async function startReplica() {
  const disk = new FakeDisk();
  const rig = opened.keep(new WaitingRig({ appendonly: true, save: [] }, { disk }));
  rig.server.replication.role.start();
  await rig.server.load();
  rig.server.begin();
  const reportedTo = async (master: FakeMaster) => {
    await rig.settle();
    rig.server.replication.applier.acknowledge();
    await rig.settle();
    return Number(/FACK\r\n\$\d+\r\n(\d+)\r\n$/.exec(master.last.received)![1]);
  };
  return { disk, master: FakeMaster.begin(rig), reportedTo, rig };
}

test('FACK covers only writes that are on disk', async () => {
  const { disk, master, reportedTo, rig } = await startReplica();
  const incr = disk.paths().find((path) => path.endsWith('.incr.aof'))!;
  const below = seeded(1);
  /** The offset after each number of writes. */
  const offsets = [START];
  const write = () => {
    master.send('INCR n');
    offsets.push(START + master.sent);
  };
  const steps = [write, () => rig.advance(1000), () => disk.finishSyncs()];
  for (let i = 0; i < 100; i++) {
    await steps[below(steps.length)]!();
    const reported = await reportedTo(master);
    const durable = String(disk.synced(incr)).split('INCR').length - 1;
    expect(reported).toBeLessThanOrEqual(offsets[durable]!);
  }
  expect(await reportedTo(master)).toBeGreaterThan(START);
});

test('FACK forgets the offsets of the stream before a full sync', async () => {
  const { master, reportedTo, rig } = await startReplica();
  master.send('PING');
  expect(await reportedTo(master)).toBeGreaterThan(START);
  master.send('INCR n');
  await rig.settle();
  expect(await reportedTo(FakeMaster.begin(rig))).toBeLessThanOrEqual(START);
});
