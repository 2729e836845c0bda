/** A Sentinel's connections to a server that is down. */
import { expect, test, vi } from 'vitest';
import { A, B, replicaInfo, watching } from './rig.js';

test('a dead server gets one attempt a second, and both links when one succeeds', () => {
  const rig = watching();
  rig.servers.delete(B);
  rig.pass(30_000);
  const connect = vi.spyOn(rig, 'connect');
  const attempts = () => connect.mock.calls.filter(([ip]) => ip === B).length;
  rig.pass(10_000);
  expect(attempts()).toBe(10);
  rig.servers.set(B, replicaInfo(A));
  rig.pass(1000);
  const { instanceLink } = rig.group.replicas.find(({ address }) => address.host === B)!;
  expect([attempts(), instanceLink.hellos?.isOpen]).toEqual([12, true]);
});
