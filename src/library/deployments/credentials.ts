/**
 * The credentials with which the nodes of a deployment connect to each other. They are those of the default
 * user, unless the `user` option locks that user down. The nodes then get an ACL user of their own.
 */
import type { Server } from '../../app/server.js';
import { Args } from '../../resp/args.js';
import { newNodeUser } from '../../server/acl/node-user.js';
import { mayLogIn } from '../../server/acl/user.js';
import { ConfigError } from '../../server/config/config-error.js';
import type { StartOptions } from '../own-options.js';

const OF_REPLICAS = ['PING', 'REPLCONF', 'PSYNC ? -1'];
const OF_SENTINELS = [
  'INFO',
  'MULTI',
  'EXEC',
  'SLAVEOF NO ONE',
  'FAILOVER',
  'CLIENT KILL TYPE normal',
  'SUBSCRIBE __sentinel__:hello',
  'PUBLISH __sentinel__:hello message',
];

/** Returns why `masteruser` and `masterauth` do not let other nodes work with this server, if they do not. */
export function credentialsProblem(server: Server, hasSentinels: boolean): string | undefined {
  const { acl, commands, config } = server;
  const name = Buffer.from(config.values.masteruser || 'default').toString('latin1');
  if (!mayLogIn(acl.user(name), Buffer.from(config.values.masterauth ?? '')))
    return `user ${name} is disabled or has another password`;
  for (const request of hasSentinels ? [...OF_REPLICAS, ...OF_SENTINELS] : OF_REPLICAS) {
    const args = Args.from(request.split(' '));
    const top = commands.byOriginalName(args.text(0))!;
    const sub = top.subcommands && commands.findSubcommand(top, args.buf, args.off(1), args.len(1));
    const refusal = acl.explainRefusal(name, sub ?? top, args, 0);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

/**
 * Returns the options that give the nodes a user of their own.
 * @param given the caller's options
 * @throws ConfigError if the caller has chosen the credentials, or keeps the users in a file
 */
export function nodeUserOptions(given: StartOptions, problem: string): StartOptions {
  if (given.aclfile || given.masteruser || given.masterauth || given['masterauth-file']) {
    throw new ConfigError(
      'CONFLICT',
      `the nodes cannot connect to each other: ${problem}. Set masteruser and masterauth`,
      { directive: 'masterauth' },
    );
  }
  const { name, password, rules } = newNodeUser();
  const user = [given.user ?? [], [name, ...rules].join(' ')].flat();
  return { user, masteruser: name, masterauth: password };
}
