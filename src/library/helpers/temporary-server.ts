/**
 * What a temporary server may take over from the real one, when it runs the initial data a second time. It gets
 * the same settings and commands, except for those about addresses, files, users and other servers.
 */
import { argumentBytes } from '../../server/network/link.js';
import type { CreateServerOptions } from '../own-options.js';
import { KEEPS_LOADED_DATA } from './loaded-data.js';
import type { CommandFilter } from './seeding.js';

/** The options that name a server's addresses and files. */
const EXCLUSIVE =
  /(port|-file)$|^tls|^(aclfile|appendonly|bind|dbfilename|dir|files|logfile|replicaof|save|unixsocket)$/;
/** A temporary server does not listen, so it needs no users. */
const CREDENTIALS = /^(requirepass|user|role)$/;
const SKIPPED_COMMANDS = [
  /^(backup|bgrewriteaof|bgsave|save|waitaof)\b|^(config\|rewrite|cluster\|saveconfig)$/,
  /^(failover|replicaof|slaveof|wait|cluster\|(failover|forget|meet|replicate))$/,
  /^(acl|auth|hello|client\|kill)\b/,
];

export function temporaryOptions(options: CreateServerOptions): CreateServerOptions {
  const kept = Object.entries(options).filter(([name]) => isShared(name));
  return { ...Object.fromEntries(kept), bind: '' };
}

export const runsOnTemporaryServer: CommandFilter = (name, words) => {
  const word = (i: number) => String(Buffer.from(argumentBytes(words[i] ?? ''))).toLowerCase();
  if (name === 'debug') return !['reload', 'loadaof'].includes(word(1));
  if (name === 'config|set') return words.every((_, i) => i % 2 === 1 || isShared(word(i)));
  return !SKIPPED_COMMANDS.some((names) => names.test(name));
};

function isShared(option: string): boolean {
  return !EXCLUSIVE.test(option) && !CREDENTIALS.test(option) && option !== KEEPS_LOADED_DATA;
}
