/** What a Sentinel does differently for the members of a synchronous group. */
import { expect, it } from 'vitest';
import { A, B, C, masterInfo, replicaInfo, watching } from './rig.js';

const D = '127.0.0.4';
const INTACT = 'group_name:orders\r\ngroup_intact:1\r\n';
const RESTARTED = 'group_name:orders\r\ngroup_intact:0\r\n';
const seats = (state: string) => `group_member2:state=${state}\r\ngroup_member3:state=absent\r\n`;

/** A, B and C are members. Their lines outlast SLAVEOF, after which a replica's link stays down. */
function watchingGroup(...directives: string[]) {
  const rig = watching(...directives);
  const lines = new Map([A, B, C].map((host) => [host, INTACT]));
  lines.set(A, INTACT + seats('acknowledging'));
  const answer = rig.answer.bind(rig);
  rig.answer = (ip, words) => {
    const reply = answer(ip, words);
    if (words[0] === 'SLAVEOF') rig.servers.set(ip, rig.servers.get(ip)!.replace(':up', ':down'));
    return words[0] === 'INFO' ? `${reply}${lines.get(ip) ?? ''}` : reply;
  };
  rig.pass(11_000);
  return { lines, rig, master: () => rig.group.master.address.host };
}

it('promotes no replica outside the group, whatever its priority', () => {
  const { lines, master, rig } = watchingGroup();
  lines.delete(B);
  rig.servers.set(B, replicaInfo(A, 'slave_priority:1')).delete(A);
  rig.pass(8000);
  expect(rig.group.currentMaster.address.host).toBe(C);
  rig.servers.delete(C);
  rig.pass(200_000);
  expect([master(), rig.count('no-good-slave') > 0]).toEqual([C, true]);
});

it('promotes any replica once the master has left the group', () => {
  const { lines, rig } = watchingGroup();
  lines.delete(A);
  lines.delete(C);
  rig.pass(2000);
  rig.servers.delete(A);
  rig.pass(8000);
  expect(rig.group.currentMaster.address.host).toBe(C);
});

it('repoints a member before its turn, while another replica cannot sync without it', () => {
  const { lines, rig } = watchingGroup();
  lines.delete(B);
  lines.set(D, INTACT);
  rig.servers.set(A, masterInfo(B, C, D)).set(D, replicaInfo(A));
  rig.pass(2000);
  rig.servers.delete(A);
  rig.pass(8000);
  expect(rig.servers.get(D)).toContain(`master_host:${C}`);
});

it.each([
  ['a master', masterInfo(), 'convert-to-slave'],
  ['a replica of another server', replicaInfo(D), 'fix-slave-config'],
])('soon repoints a member that returns as %s, if the master needs it', (_, info, event) => {
  const { lines, master, rig } = watchingGroup();
  rig.servers.delete(A);
  rig.pass(8000);
  expect(master()).toBe(C);
  lines.set(A, RESTARTED);
  rig.servers.set(A, info);
  rig.pass(4500);
  expect(rig.count(event)).toBe(1);
});

it('leaves the usual time to a member that serves as a master', () => {
  const { lines, rig } = watchingGroup();
  lines.set(A, INTACT).set(B, INTACT + seats('acknowledging'));
  rig.servers.set(B, masterInfo());
  rig.pass(8000);
  expect(rig.count('convert-to-slave')).toBe(0);
});

it.each(['silent', 'absent', 'waiting'])('replaces a master whose members are %s', (state) => {
  const { lines, master, rig } = watchingGroup();
  lines.set(A, INTACT + seats(state));
  rig.pass(4500);
  expect(rig.count('+sdown')).toBe(0);
  rig.pass(3000);
  expect(master()).toBe(C);
  // That has not helped, so the next attempt waits for twice failover-timeout.
  rig.pass(110_000);
  expect(rig.count('+switch-master')).toBe(1);
  rig.pass(30_000);
  expect(rig.count('+switch-master')).toBe(2);
});

it.each<[string, (group: ReturnType<typeof watchingGroup>) => unknown]>([
  ['syncs with it', ({ lines }) => lines.set(A, INTACT + seats('syncing'))],
  ['lags behind it', ({ lines }) => lines.set(A, INTACT + seats('lagging'))],
  ['is not intact', ({ lines }) => lines.set(B, RESTARTED)],
  ['is down', ({ rig }) => rig.servers.delete(B)],
])('keeps a master without service if a member %s', (_, change) => {
  const group = watchingGroup();
  group.lines.set(A, INTACT + seats('absent'));
  change(group);
  group.rig.pass(200_000);
  expect(group.rig.count('+sdown master')).toBe(0);
});
