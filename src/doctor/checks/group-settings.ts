/** Checks of the settings of a synchronous group's members. Settings are not replicated. */
import { weakSetting } from '../../server/config/types/group.js';
import { humanBytes } from '../../text/memory-units.js';
import { type Check, found, KEEP_SETTING } from '../check.js';
import { listText } from '../election-views.js';
import { inOneGroup, isElecting, isMember, SHARED_DIRECTIVES } from '../group-views.js';
import type { Reading } from '../reading.js';

/** `maxmemory auto` gives slightly different limits on machines of one type. */
const SAME_MEMORY_SHARE = 0.95;
const BE_DURABLE = '`CONFIG SET appendonly yes appendfsync always no-appendfsync-on-rewrite no`';

export const GROUP_SETTINGS: readonly Check[] = [
  {
    id: 'group-not-durable',
    on: 'server',
    *find(node) {
      if (!isMember(node) || node.text('group_durable') === '1') return;
      const appendonly = node.text('aof_enabled') === '1';
      const setting = weakSetting({
        appendonly,
        // INFO alone shows the weakest setting, also to a user who may not run CONFIG GET.
        appendfsync: appendonly && node.config('appendfsync')!,
        'no-appendfsync-on-rewrite':
          appendonly && node.config('no-appendfsync-on-rewrite') === 'yes',
      });
      if (setting === undefined) return;
      yield found(
        'warning',
        [
          `This member has '${setting}', so it acknowledges writes that are not on its disk. They can be lost if it crashes and another member fails too.`,
          `Send ${BE_DURABLE}. ${KEEP_SETTING}`,
        ],
        { setting },
      );
    },
  },
  {
    id: 'group-not-configured',
    on: 'server',
    *find(node) {
      if (node.text('group_in_config_file') !== '0') return;
      if (!isMember(node))
        return yield found('warning', [
          'This server has left its synchronous group by CONFIG SET, and would start again as a member.',
          'Send `CONFIG REWRITE`. If its configuration is managed otherwise, remove synchronous-members and synchronous-group there, and add the present appendonly and synchronous-port.',
        ]);
      if (isElecting(node))
        return yield found('warning', [
          'This server has got its synchronous-members by CONFIG SET, and would not start again with that list.',
          `${node.text('config_file') ? 'Send `CONFIG REWRITE`. If its configuration is managed otherwise, put' : 'Put'} 'synchronous-members ${listText(node)}' in its configuration or its options, and restart it while both other members show group_in_service:1.`,
        ]);
      const seat = ['group_name', 'group_seat', 'group_size'].map((field) => node.text(field));
      yield found('warning', [
        'This server has got its seat by CONFIG SET, and would not start again as this member.',
        `Send \`CONFIG REWRITE\`. If its configuration is managed otherwise, add 'synchronous-group ${seat.join(' ')}' there, and restart it.`,
      ]);
    },
  },
  {
    id: 'group-login',
    on: 'server',
    *find(node) {
      if (node.text('group_login_refused') !== '1') return;
      yield found('warning', [
        'This member would refuse the password with which it logs in to the others. If they do too, its next connection fails, as after a failover.',
        `Send \`CONFIG SET masterauth PASSWORD\` with the present password, and set masteruser if that belongs to a user other than default. ${KEEP_SETTING}`,
      ]);
    },
  },
  {
    id: 'group-evicts',
    on: 'server',
    *find(node) {
      const [maxmemory, policy = ''] = [node.number('maxmemory'), node.text('maxmemory_policy')];
      if (!isMember(node) || !(maxmemory > 0) || policy === 'noeviction') return;
      const keys = policy.startsWith('volatile') ? 'keys with a TTL, such as locks,' : 'keys';
      yield found(
        'warning',
        [
          `This member has maxmemory-policy ${policy}. As the master, it deletes ${keys} on all members when it reaches maxmemory ${humanBytes(maxmemory)}, although their writes were acknowledged.`,
          `Unless those keys may be lost, send \`CONFIG SET maxmemory-policy noeviction\`. Writes are then refused at the limit. ${KEEP_SETTING}`,
        ],
        { maxmemory, policy },
      );
    },
  },
  {
    id: 'group-settings-differ',
    on: 'server',
    *find(node, all) {
      const peers = all.filter((peer) => inOneGroup(node, peer) && peer.has('CONFIG GET'));
      const other = peers.find(({ role }) => role === 'master') ?? peers[0];
      if (other === undefined || other === node) return;
      const ofElection =
        isElecting(node) && isElecting(other) ? ['synchronous-failover-timeout'] : [];
      const names = [...SHARED_DIRECTIVES, ...ofElection].filter((name) =>
        differs(name, node, other),
      );
      if (names.length === 0) return;
      const values = names.map(
        (name) => `${name} is '${node.config(name)}' here and '${other.config(name)}' there`,
      );
      const fixed = names.includes('databases')
        ? ' The number of databases changes only at a restart.'
        : '';
      yield found(
        'warning',
        [
          `This member's settings differ from those of ${other.address}, so a failover would change how the group behaves: ${values.join('; ')}.`,
          `Decide which value is right, and send the other members \`CONFIG SET NAME VALUE\`. A lower maxmemory can evict keys or refuse writes at once. ${KEEP_SETTING}${fixed}`,
        ],
        { other: other.address, names: names.join(', ') },
      );
    },
  },
];

function differs(name: string, a: Reading, b: Reading): boolean {
  if (name !== 'maxmemory') return a.config(name) !== b.config(name);
  const limits = [a.number(name), b.number(name)];
  return Math.min(...limits) < SAME_MEMORY_SHARE * Math.max(...limits);
}
