/** Compares what each node must be given separately: users, and in a cluster function libraries. */
import type { Reply } from '../server/network/link.js';
import { inOneGroup } from './group-views.js';
import { fieldsOf, itemsOf, type Reading } from './reading.js';

/** The rules that some servers list and others imply. */
const IMPLIED_RULE = /^((skip-)?sanitize-payload|resetchannels|alldbs)$/;
const SHOWN_NAMES = 8;

/** The names of the entries that differ, and the address of the node that was compared. */
type Difference = { other: string; names: string } | undefined;

export function differingUsers(node: Reading, all: readonly Reading[]): Difference {
  const history = node.text('master_replid');
  const peers = all.filter(
    (other) =>
      node.isInCluster || other.text('master_replid') === history || inOneGroup(node, other),
  );
  // Each version prints the same permissions in its own way.
  const versionOf = (one: Reading) =>
    `${one.isRespd} ${one.text('valkey_version') ?? one.text('redis_version')}`;
  const isMixed = peers.some((other) => versionOf(other) !== versionOf(node));
  return compare(node, peers, 'ACL LIST', (line) => {
    const [, name = '', ...rules] = String(line).split(' ');
    const kept = rules.filter((rule) =>
      isMixed ? /^(on|off|nopass|#.*)$/.test(rule) : !IMPLIED_RULE.test(rule),
    );
    return [name, kept.sort().join(' ')];
  });
}

export function differingLibraries(node: Reading, all: readonly Reading[]): Difference {
  return compare(node, all, 'FUNCTION LIST', (library) => {
    const { library_code: code = '', library_name: name = '' } = fieldsOf(library);
    return [name, code.trim()];
  });
}

/** Compares a list of named things with that of the first peer that has given it. */
function compare(
  node: Reading,
  peers: readonly Reading[],
  request: string,
  entryOf: (item: Reply) => [name: string, content: string],
): Difference {
  if (node.reply(request) === null) return undefined;
  const other = peers.find((peer) => peer.has(request))!;
  const listOf = (one: Reading) => new Map(itemsOf(one.reply(request)).map(entryOf));
  const [own, others] = [listOf(node), listOf(other)];
  const names = [...new Set([...own.keys(), ...others.keys()])].filter(
    (name) => own.get(name) !== others.get(name),
  );
  if (names.length === 0) return undefined;
  const more = names.length > SHOWN_NAMES ? ` and ${names.length - SHOWN_NAMES} more` : '';
  return { other: other.address, names: names.slice(0, SHOWN_NAMES).join(', ') + more };
}
