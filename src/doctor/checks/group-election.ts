/** Checks of a synchronous group that elects its master. They take the place of those in group.ts and group-setup.ts. */
import { type Check, found, KEEP_SETTING } from '../check.js';
import { listOf, listText, type Weakness, weaknessesOf, witnessOf } from '../election-views.js';
import { inOneGroup, isElecting } from '../group-views.js';
import type { Reading } from '../reading.js';

const START =
  'Start each missing member. If it runs, remove the cause that the message names, or run the doctor on it.';
const REPLACE =
  'Only if a member is lost for good, make sure that it cannot return, and start an empty server with the same options and users, and put its address in the same place of each list.';
const STUCK =
  "A stuck member cannot write its files, or runs a script. Cure that member's own findings.";

export const GROUP_ELECTION: readonly Check[] = [
  {
    id: 'group-down',
    on: 'server',
    *find(node, all) {
      if (!isElecting(node)) return;
      const [name, reason] = [node.text('group_name'), node.text('group_waiting')];
      if (node.text('group_seat') === '0')
        return yield found('critical', [
          `This server has no seat in the synchronous group ${name}. ${reason}`,
          'Restart it with a synchronous-members in which exactly one address leads to it, and with a bind that includes that address. All members need the same list.',
        ]);
      if (witnessOf(node, all)) return;
      const single = listOf(node).find(({ report }) => report['role'] === 'outside');
      const { follows } = listOf(node)[node.number('group_seat') - 1]!.report;
      if (single && Number(follows) === single.seat)
        return yield found(
          'warning',
          [
            `This server is not in the synchronous group ${name} yet, although members replicate it. The writes that it acknowledges can be lost.`,
            `When both members have synced, send it ${enlist(node)}. ${KEEP_SETTING}`,
          ],
          {},
          single.address,
        );
      // Its master has the reason.
      if (reason === undefined) return;
      yield found('critical', [
        `The synchronous group ${name} has no master that serves, as far as this member can tell. ${reason}`,
        downCure(node, all),
      ]);
    },
  },
  {
    id: 'group-at-risk',
    on: 'server',
    *find(node, all) {
      if (!isElecting(node) || witnessOf(node, all) !== node) return;
      const weaknesses = weaknessesOf(node, all);
      if (weaknesses.length === 0) return;
      const texts = weaknesses.map(
        ({ cause, listed: { address, seat }, state }) =>
          `Seat ${seat} (${address}) ${state}${cause ? `: ${cause.replace(/\.$/, '')}` : ''}.`,
      );
      const cures = new Set(weaknesses.map(({ kind }) => cureOf(kind, node)));
      yield found('warning', [
        `One more fault could stop the synchronous group ${node.text('group_name')}. ${texts.join(' ')}`,
        `Do not restart another member. ${[...cures].join(' ')}`,
      ]);
    },
  },
  {
    id: 'group-members-differ',
    on: 'server',
    *find(node, all) {
      const peers = all.filter((peer) => isElecting(peer) && inOneGroup(node, peer));
      const other = peers.find(({ role }) => role === 'master') ?? peers[0];
      if (!isElecting(node) || listText(node) === listText(other!)) return;
      yield found(
        'warning',
        [
          `synchronous-members is '${listText(node)}' here, and '${listText(other!)}' on ${other!.address}.`,
          `Decide which list is right, and send the members that have another \`CONFIG SET synchronous-members "LIST"\`. Each member must keep its place in the list. ${KEEP_SETTING}`,
        ],
        { other: other!.address },
      );
    },
  },
];

function enlist(node: Reading): string {
  return `\`CONFIG SET synchronous-members "${listText(node)}"\``;
}

function cureOf(kind: Weakness['kind'], node: Reading): string {
  return {
    missing: `${START} ${REPLACE}`,
    single:
      'If that server was meant to continue alone, stop both members, and move their data aside. Otherwise stop that server, move its data aside, and start it with the same synchronous-members. `respd restore --merge` can add the keys that you have moved.',
    outside: `Send that server ${enlist(node)}. ${KEEP_SETTING}`,
    stuck: STUCK,
    behind:
      "If the message names a cure, follow it. Otherwise a member catches up by itself. If it does not, check its disk and its CPU, and read its server log and the master's.",
    deaf: 'Those two members could not elect a successor. Remove the cause that the message names: an outdated list, a password, or the network between them.',
  }[kind];
}

function downCure(node: Reading, all: readonly Reading[]): string {
  const list = listOf(node);
  const missing = list.filter(({ problem }) => problem !== undefined);
  const cures = ['If the message names a cure, follow it.'];
  if (list.some(({ report }) => report['condition'] === 'stuck')) cures.push(STUCK);
  if (list.some(({ report }) => report['role'] === 'outside'))
    cures.push(`Send each listed server that is no member ${enlist(node)}. ${KEEP_SETTING}`);
  if (missing.length === 0) cures.push('The members then elect a master by themselves.');
  else cures.push(START);
  const isAlone = !all.some((peer) => peer !== node && inOneGroup(node, peer));
  if (missing.length === 0 || node.text('group_promise') === '0') return cures.join(' ');
  cures.push(REPLACE, 'That may lose acknowledged writes.');
  if (missing.length === 2 && isAlone) {
    const seat = node.has('CONFIG GET') && node.config('synchronous-group');
    const leave = `CONFIG SET synchronous-members ""${seat ? ' synchronous-group ""' : ''}`;
    cures.push(
      `If both are lost for good, \`${leave}\` instead makes this member a single server, with the same risk. ${KEEP_SETTING}`,
    );
  }
  return cures.join(' ');
}
