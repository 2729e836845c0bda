/** The decisions of a Sentinel that keep data, or end an interrupted handover. */
import { expect, it } from 'vitest';
import { A, B, C, masterInfo, OTHER_ID, replicaInfo, watching } from './rig.js';

const HANDING_OVER = 'master_failover_state:failover-in-progress';

it.each([
  ['keeps its data', replicaInfo(A, 'replica_keeps_data:1')],
  ['another leader has promoted', masterInfo()],
])('replaces a master that yields, by a replica that %s', (_, info) => {
  const rig = watching();
  rig.servers.set(A, `${masterInfo(C)}master_yielding:1\r\n`);
  rig.servers.set(B, info);
  rig.pass(12_000);
  expect(rig.group.currentMaster.address.host).toBe(B);
});

it('promotes a replica that has restarted empty last, whatever its priority', () => {
  const rig = watching();
  const empty = replicaInfo(A, 'slave_priority:1\r\nslave_repl_offset:1');
  rig.servers.set(B, empty.replace(':up', ':down')).delete(A);
  rig.pass(8000);
  expect(rig.group.currentMaster.address.host).toBe(C);
});

it('lets a master continue whose successor is lost', () => {
  const rig = watching();
  rig.servers.set(A, replicaInfo(B, HANDING_OVER)).delete(B);
  rig.pass(30_000);
  expect(rig.sent.join()).toContain('MULTI,FAILOVER ABORT,SLAVEOF NO ONE');
  expect([rig.group.master.address.host, rig.group.configEpoch]).toEqual([A, 1]);
  rig.servers.delete(A);
  rig.pass(8000);
  expect(rig.group.currentMaster.address.host).toBe(C);
});

it('does not do so once a replica has followed that successor', () => {
  const rig = watching();
  rig.servers.set(A, replicaInfo(B, HANDING_OVER)).set(C, replicaInfo(B)).delete(B);
  rig.pass(40_000);
  expect(rig.sent.join()).toContain(`MULTI,FAILOVER ABORT,SLAVEOF ${C} 1`);
});

it('lets a master continue whose successor has returned as its empty replica', () => {
  const rig = watching();
  rig.servers.set(A, replicaInfo(B)).set(B, replicaInfo(A, 'slave_priority:0')).delete(C);
  rig.pass(40_000);
  expect(rig.servers.get(A)).toContain('role:master');
});

it('does not repeat a promotion to a replica that has restarted meanwhile', () => {
  const rig = watching();
  const empty = replicaInfo(A, 'run_id:new\r\nslave_priority:0');
  rig.publish = (event?: string) => {
    if (event === '+selected-slave' && rig.servers.get(C) !== empty) rig.servers.delete(C);
  };
  rig.servers.delete(A);
  rig.pass(8000);
  rig.servers.set(C, empty);
  const sent = rig.sent.length;
  rig.pass(3000);
  expect(rig.sent.slice(sent).filter((line) => line === 'SLAVEOF NO ONE')).toHaveLength(1);
  expect(rig.group.currentMaster.address.host).toBe(B);
});

it.each([
  ['former', 1],
  ['another', 0],
])('demotes a returning master at once only if it has the former ID: %s', (id, count) => {
  const rig = watching();
  rig.servers.delete(A);
  rig.pass(10_000);
  rig.servers.set(C, `${masterInfo(B)}master_replid2:former\r\n`);
  rig.pass(11_000);
  rig.servers.set(A, `${masterInfo()}master_replid:${id}\r\n`);
  rig.pass(2000);
  expect(rig.count('+convert-to-slave')).toBe(count);
});

it('notices within seconds that a restarted master yields', () => {
  const rig = watching();
  for (const id of ['first', 'second']) {
    rig.servers.set(A, `${masterInfo(B, C)}run_id:${id}\r\n`);
    rig.pass(10_000);
  }
  rig.servers.set(A, `${rig.servers.get(A)}master_yielding:1\r\n`);
  rig.pass(1500);
  expect(rig.count('+sdown master')).toBe(1);
});

it('does not wait for the announcement of a leader that is down', () => {
  const rig = watching(`known-sentinel m 127.0.0.9 26379 ${OTHER_ID}`);
  rig.state.votes.answer(rig.group.master.address, { leader: OTHER_ID, epoch: 1 }, () => {});
  rig.servers.set(A, replicaInfo(B)).set(B, masterInfo(A));
  rig.pass(11_000);
  expect(rig.count('+try-failover')).toBe(1);
});
