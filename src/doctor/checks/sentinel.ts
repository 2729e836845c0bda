/** Checks of what a Sentinel knows: whether each master is up, and could fail over. */
import { type Check, found } from '../check.js';
import { addressText, type Fields, isSdown } from '../reading.js';
import { sameHost } from './replication.js';

const SETUP = 'sentinel.md#setup';

export const SENTINEL: readonly Check[] = [
  {
    id: 'node-down',
    on: 'sentinel',
    page: 'sentinel.md#removing-dead-replicas-and-sentinels',
    *find({ groups }) {
      for (const { master, replicas, sentinels } of groups) {
        const { name = '' } = master;
        const down = (role: string) => `This ${role} of ${name} does not answer a Sentinel.`;
        if (isSdown(master))
          yield found(
            'critical',
            [
              down('master'),
              `Restart it, or send SENTINEL FAILOVER ${name}. Also check auth-pass.`,
            ],
            { name },
            addressOf(master),
          );
        const cure = `Restart it. If it is gone, send SENTINEL RESET ${name} to one Sentinel at a time.`;
        for (const [role, others] of [
          ['replica', replicas],
          ['Sentinel', sentinels],
        ] as const)
          for (const other of others.filter(isSdown))
            yield found('warning', [down(role), cure], { name }, addressOf(other));
      }
    },
  },
  {
    id: 'few-sentinels',
    on: 'sentinel',
    page: SETUP,
    *find({ groups }) {
      for (const { master, sentinels } of groups) {
        const working = 1 + sentinels.filter((other) => !isSdown(other)).length;
        const majority = Math.floor((sentinels.length + 1) / 2) + 1;
        const needed = Math.max(Number(master['quorum']), majority);
        if (working > needed) continue;
        const effect =
          working < needed ? 'cannot fail over' : 'cannot fail over if a Sentinel fails with it';
        const message = `The master of ${master['name']} ${effect}. Working Sentinels: ${working}. Needed: ${needed}.`;
        const cure =
          'Run at least three Sentinels on separate hosts, with a quorum below their number.';
        yield found('warning', [message, cure], { working, needed }, addressOf(master));
      }
    },
  },
  {
    id: 'no-replica',
    on: 'sentinel',
    page: SETUP,
    *find({ groups }) {
      for (const { master, replicas } of groups) {
        // Replicas with `replica-announced no` are counted, but not listed.
        if (replicas.some(isPromotable) || Number(master['num-slaves']) > replicas.length) continue;
        const message = `The master of ${master['name']} has no replica that a Sentinel can promote.`;
        yield found(
          'warning',
          [message, 'Start a replica whose replica-priority is not 0.'],
          { replicas: replicas.length },
          addressOf(master),
        );
      }
    },
  },
  {
    id: 'same-host',
    on: 'sentinel',
    page: SETUP,
    *find({ groups }) {
      const hostOf = ({ ip = '' }: Fields) => ip;
      for (const { master, replicas, sentinels } of groups)
        yield* sameHost(
          addressOf(master),
          hostOf(master),
          replicas.filter(isPromotable).map(hostOf),
          [...replicas, ...sentinels].map(hostOf),
        );
    },
  },
];

function addressOf({ ip, port }: Fields): string {
  return addressText(ip, port);
}

function isPromotable(replica: Fields): boolean {
  return !isSdown(replica) && replica['slave-priority'] !== '0';
}
