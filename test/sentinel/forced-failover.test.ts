/** A plain SENTINEL FAILOVER: a handover if the master cooperates, and a promotion otherwise. */
import { expect, test } from 'vitest';
import type { Answer } from '../../src/sentinel/state/outside.js';
import { A, B, C, masterInfo, OTHER_ID, type Rig, replicaInfo, watching } from './rig.js';

/** Orders the failover. The other Sentinel is down, so no election could be won. */
function ordered(onFailover: (rig: Rig) => Answer, ...directives: string[]): Rig {
  const rig = watching(`known-sentinel m 127.0.0.9 1 ${OTHER_ID}`, ...directives);
  const answer = rig.answer.bind(rig);
  rig.answer = (ip, words) => (words[1] === 'TO' ? onFailover(rig) : answer(ip, words));
  rig.state.admin.failover(rig.group, 'forced');
  return rig;
}

const masterOf = (rig: Rig) => rig.group.currentMaster.address.host;

test('hands over without an election', () => {
  const rig = ordered(({ sent, servers }) => {
    expect(sent).not.toContain('SLAVEOF NO ONE');
    servers.set(C, masterInfo()).set(A, replicaInfo(C));
    return 'OK';
  });
  rig.pass(500);
  expect(rig.sent).toContain(`FAILOVER TO ${C} 1 TIMEOUT 2500`);
  expect([masterOf(rig), rig.count('Forcing')]).toEqual([C, 0]);
});

test('is forced at once if the master refuses, and then demotes the master', () => {
  const rig = ordered(() => new Error('NOPERM'));
  rig.pass(500);
  expect([masterOf(rig), rig.servers.get(A)]).toEqual([C, replicaInfo(C)]);
  // It would be refused too, and so discard the transaction.
  expect(rig.sent).not.toContain('FAILOVER ABORT');
});

test('is forced after 5 s at most, and the master resumes no write before its demotion', () => {
  const rig = ordered(() => 'OK', 'down-after-milliseconds m 60000');
  rig.pass(4900);
  expect(masterOf(rig)).toBe(A);
  rig.pass(600);
  expect(masterOf(rig)).toBe(C);
  expect(rig.sent.join()).toContain(`MULTI,FAILOVER ABORT,SLAVEOF ${C} 1`);
  expect(rig.sent.filter((line) => line === 'FAILOVER ABORT')).toHaveLength(1);
});

test('lets the master resume if the replica dies during the handover', () => {
  const rig = ordered(({ servers }) => {
    servers.delete(C);
    return 'OK';
  });
  rig.pass(5000);
  expect([masterOf(rig), rig.sent.includes('FAILOVER ABORT')]).toEqual([A, true]);
});

test('does not promote a replica that has restarted during the handover', () => {
  const rig = ordered(({ servers }) => {
    servers.set(C, `${masterInfo()}run_id:new\r\n`);
    return 'OK';
  });
  rig.pass(5000);
  expect([masterOf(rig), rig.count('-failover-abort')]).toEqual([A, 1]);
});

test.each<[string, (rig: Rig) => unknown]>([
  ['the master is dead', ({ servers }) => servers.delete(A)],
  [
    'the replica has no link to it',
    ({ servers }) => servers.set(C, servers.get(C)!.replace(':up', ':down')).delete(B),
  ],
])('does not wait for a handover if %s', (_, fault) => {
  const rig = watching();
  fault(rig);
  rig.pass(1500);
  rig.state.admin.failover(rig.group, 'forced');
  rig.pass(500);
  expect([masterOf(rig), rig.sent.join().includes('FAILOVER')]).toEqual([C, false]);
});
