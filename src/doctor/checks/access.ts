/** Checks of passwords and certificates, and of what each node must be given separately. */

import { parseAddress } from '../../cluster/nodes-table.js';
import { isLocal, OPEN_ACCESS, publicAddresses } from '../../server/clients/access-advice.js';
import {
  type Check,
  DAY_SECONDS,
  durationText,
  failsOver,
  found,
  KEEP_SETTING,
  warningIf,
} from '../check.js';
import { differingLibraries, differingUsers } from '../differences.js';
import { isElecting, isMember } from '../group-views.js';
import { fieldsOf, type Reading, Unread } from '../reading.js';

const EXPIRY_SECONDS = 14 * DAY_SECONDS;
/** A short-lived certificate is usually renewed before this share of its life is left. */
const EXPIRY_SHARE = 0.2;
const CERTIFICATE_FILES: Record<string, string> = {
  server: 'tls-cert-file',
  client: 'tls-client-cert-file',
  ca: 'tls-ca-cert-file',
};

export const ACCESS: readonly Check[] = [
  {
    id: 'no-password',
    on: 'server',
    *find(node) {
      const addresses = unprotectedAddresses(node);
      if (addresses.length > 0 && isDefaultUserOpen(node))
        yield found('warning', [OPEN_ACCESS, passwordSteps(node)], {
          addresses: addresses.join(' '),
        });
    },
  },
  {
    id: 'no-password',
    on: 'sentinel',
    *find(node) {
      // A Sentinel has no CONFIG GET, so the only evidence is how it was reached.
      const host = parseAddress(node.address)?.host ?? 'localhost';
      if (isLocal(host) || node.certificate || !isDefaultUserOpen(node)) return;
      const message =
        'This Sentinel needs no password: anyone who can connect can redirect its clients.';
      const cure =
        'First send every Sentinel `SENTINEL CONFIG SET sentinel-user default` and `SENTINEL CONFIG SET sentinel-pass PASSWORD`, and let their clients log in as the user default with that password. ' +
        "Then send every Sentinel `ACL SETUSER default resetpass '>PASSWORD'` and `SENTINEL FLUSHCONFIG`.";
      yield found('warning', [message, cure], { addresses: host });
    },
  },
  {
    id: 'no-masterauth',
    on: 'server',
    *find(node, all) {
      // Other servers show whether masterauth is set only by giving the password away.
      if (!node.isRespd || node.text('master_link_status') === 'down') return;
      if (node.role === 'master' && !failsOver(node, all) && !isMember(node)) return;
      // Without a term, the master of a synchronous group may have another replication ID.
      const shared = isMember(node) && node.role === 'master' ? 'group_name' : 'master_replid';
      const needsLogin = (peer: Reading) =>
        peer.text(shared) === node.text(shared) &&
        peer.role !== node.role &&
        !isDefaultUserOpen(peer);
      const other = all.find(needsLogin);
      if (other === undefined || node.field('INFO limits', 'masterauth_set') !== '0') return;
      // A certificate can take the place of a password.
      if (node.config('tls-replication') === 'yes') return;
      const ofMaster = isMember(node)
        ? 'It cannot fetch newer data from that member, as it may have to after a restart.'
        : 'After a failover, this node could not become its replica.';
      const effect =
        node.role === 'replica' ? 'Replication will end at the next reconnect.' : ofMaster;
      yield found(
        'warning',
        [
          `This ${node.role} has no masterauth, but ${other.address} requires a login. ${effect}`,
          `Send \`CONFIG SET masterauth PASSWORD\`, and set masteruser if the password belongs to a user other than default. ${KEEP_SETTING}`,
        ],
        { other: other.address },
      );
    },
  },
  {
    id: 'certificate',
    on: 'any',
    *find(node) {
      const { fromMs = 0, toMs = Number.POSITIVE_INFINITY } = node.certificate ?? {};
      const leafSeconds = Math.min(EXPIRY_SECONDS, (EXPIRY_SHARE * (toMs - fromMs)) / 1000);
      for (const [role, seconds] of secondsLeft(node)) {
        if (seconds > (role === 'ca' ? EXPIRY_SECONDS : leafSeconds)) continue;
        const state = seconds > 0 ? `expires in ${durationText(seconds)}` : 'has expired';
        const reload =
          node.role === 'sentinel'
            ? 'restart this Sentinel'
            : `load it with \`CONFIG SET ${CERTIFICATE_FILES[role]} FILE\``;
        const cure = `Replace the certificate on disk, and ${reload}.`;
        // A bundle of authorities often has an old one that nobody needs.
        const ofExpired = role === 'ca' ? 'notice' : 'critical';
        yield found(
          seconds > 0 ? 'warning' : ofExpired,
          [`The TLS ${role === 'ca' ? 'CA' : role} certificate ${state}.`, cure],
          { role, seconds },
        );
      }
    },
  },
  {
    id: 'users-differ',
    on: 'server',
    *find(node, all) {
      const difference = differingUsers(node, all);
      if (difference === undefined) return;
      const message = `These users are different on ${difference.other}: ${difference.names}.`;
      const cure =
        'Users are not replicated. Decide which node has the right rules in `ACL LIST`, and send the other nodes `ACL SETUSER NAME reset RULES`. In a shell, quote each rule. Delete a user that is not needed with ACL DELUSER. Make the same change in the ACL file or the configuration file.';
      yield found(warningIf(failsOver(node, all) || isMember(node)), [message, cure], difference);
    },
  },
  {
    id: 'functions-differ',
    on: 'master',
    *find(node, all) {
      const difference = differingLibraries(node, all);
      if (difference === undefined) return;
      const message = `These function libraries are different on ${difference.other}: ${difference.names}.`;
      const cure =
        'Decide which master has the right code in `FUNCTION LIST WITHCODE`, and send the other masters `FUNCTION LOAD REPLACE CODE`.';
      yield found('warning', [message, cure], difference);
    },
  },
];

/**
 * While the default user needs no password, it accepts any that comes with its name. So everyone can
 * be given the password before it is required, and no reconnect fails in between.
 */
function passwordSteps(node: Reading): string {
  const clients = 'let all clients log in as the user default with a new password';
  const require = '`CONFIG SET requirepass PASSWORD`';
  const hasPeers =
    node.isInCluster || node.role === 'replica' || node.text('repl_backlog_active') === '1';
  if (!hasPeers && !isElecting(node))
    return `First ${clients}. Then send ${require}. ${keepPassword(node, 'the server')}`;
  return (
    `First ${clients}. ` +
    'Send `CONFIG SET masteruser default` and `CONFIG SET masterauth PASSWORD` to every master and replica that has no masteruser. ' +
    (isElecting(node)
      ? ''
      : 'If there are Sentinels, send each `SENTINEL SET NAME auth-user default auth-pass PASSWORD`. ') +
    `Only then send ${require} to every master and replica. ${keepPassword(node, 'each of them')}`
  );
}

/** The rules of a restricted default user override a `requirepass` that is only added to the file. */
function keepPassword(node: Reading, servers: string): string {
  const hasFile = Boolean(node.text('config_file'));
  const commands = [hasFile && '`CONFIG REWRITE`', node.config('aclfile') && '`ACL SAVE`'];
  const saves = commands.filter(Boolean).join(' and ');
  const options = hasFile ? '' : `Add the same settings to the options of ${servers}.`;
  const send = saves && `To keep the password after a restart, send ${servers} ${saves}.`;
  return `${send} ${options}`.trim();
}

/** Where other hosts can connect, as far as `protected-mode` and client certificates allow. */
function unprotectedAddresses(node: Reading): string[] {
  const [bind = '', isProtected] = [node.config('bind'), node.config('protected-mode') !== 'no'];
  // In Redis 6, no `bind` means all addresses, and any `bind` ends protected mode.
  const isOld = node.isRedis6 && !node.isRespd;
  if (isProtected && !(isOld && bind !== '')) return [];
  const port = (name: string) => Number(node.config(name) ?? 0);
  return publicAddresses({
    bind: bind.match(/\S+/g) ?? (isOld ? ['*'] : []),
    'http-bind': node.config('http-bind')?.match(/\S+/g) ?? [],
    'http-port': port('http-port'),
    port: port('port'),
    'tls-port': node.config('tls-auth-clients') === 'yes' ? 0 : port('tls-port'),
  });
}

/** One that may use no key and no category, but only such commands as PING, is not open. */
function isDefaultUserOpen(node: Reading): boolean {
  const { commands = '', flags = '', keys } = fieldsOf(node.reply('ACL GETUSER default'));
  const isUseful =
    /\+@(?!connection)/.test(commands) ||
    (Boolean(keys) && /\+(?!ping|hello|auth|info|@)/.test(commands));
  return isUseful && ['on', 'nopass'].every((flag) => flags.split(',').includes(flag));
}

/** Redis reports no expiry, so its certificate is known only over a TLS connection. */
function secondsLeft(node: Reading): [role: string, seconds: number][] {
  const serialOf = (role: string) => node.text(`tls_${role}_cert_serial`);
  if (serialOf('server') !== undefined)
    return ['server', 'client', 'ca']
      .filter((role) => serialOf(role) !== 'none')
      .map((role) => [role, node.number(`tls_${role}_cert_expires_in_seconds`)]);
  if (node.certificate)
    return [['server', Math.floor(node.certificate.toMs / 1000) - node.nowSeconds]];
  if (node.text('listener2') || (node.has('CONFIG GET') && Number(node.config('tls-port')) > 0))
    throw new Unread('the server shows its certificate only on its TLS port');
  return [];
}
