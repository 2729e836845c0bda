/** Applies the row of a hosted service (hosted-services.ts) to commands and requests. */
import type { Args } from '../../resp/args.js';
import { DB_INDEX_OUT_OF_RANGE } from '../../resp/errors.js';
import type { ClientApi } from '../../server/api/client.js';
import type { Command } from '../../server/api/command-table.js';
import { namedDatabases } from '../../server/api/databases.js';
import { keyPositions, slotArguments } from '../../server/api/keys.js';
import { Trait } from '../../server/api/traits.js';
import type { HostedService } from '../../server/config/hosted-services.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { CROSS_SLOT, slotAt } from '../../server/execution/slot-router.js';

export interface ServiceRule {
  /** Follows the command's name in a warning. */
  readonly about: string;
  /** The rule as a sentence. */
  readonly reason: string;
  readonly exemptsScripts?: boolean;
  /** The error, if the request breaks the rule. Its arity is valid. */
  error(args: Args, client: ClientApi): string | false;
}

type RuleMaker = (service: HostedService, command: Command) => ServiceRule | false;

const ONE_SLOT = {
  about: 'with keys in different hash slots',
  reason: 'The service is sharded, so the keys need a common hash tag, as in {user:1}:cart.',
};

function isListed(name: string, list = ''): boolean {
  return list.includes(name) && list.split(/\s+/).includes(name);
}

export function isDisabled({ fullName, parent }: Command, { service }: EmulatedServer): boolean {
  if (service === undefined || isListed(fullName, service.kept)) return false;
  const names = parent ? [fullName, `${parent.fullName}|*`] : [fullName];
  return names.some((name) => isListed(name, service.disabled));
}

/** The server whose version of the command applies. */
export function serverFor({ fullName }: Command, server: EmulatedServer): EmulatedServer {
  const backported = Object.entries(server.service?.backported ?? {});
  const [series] = backported.find(([, names]) => isListed(fullName, names)) ?? [];
  return series === undefined ? server : { ...server, series };
}

const argumentCount: RuleMaker = ({ maxArguments: max }) =>
  max !== undefined && {
    about: 'with so many arguments',
    reason: `The service allows ${max} in a request.`,
    exemptsScripts: true,
    error: (args) => args.count - 1 > max && `ERR a request can have at most ${max} arguments`,
  };

const requestSize: RuleMaker = ({ maxRequestBytes: max }) =>
  max !== undefined && {
    about: 'of this size',
    reason: `The service allows ${max} bytes in a request.`,
    exemptsScripts: true,
    error(args) {
      let bytes = 0;
      for (let i = 0; i < args.count; i++) bytes += args.len(i);
      return bytes > max && 'ERR max request size exceeded';
    },
  };

const keySize: RuleMaker = ({ maxKeyBytes: max }, command) =>
  max !== undefined && {
    about: 'with such a long key',
    reason: `The service allows ${max} bytes in a key.`,
    error(args) {
      const key = keyPositions(command, args).find(({ index }) => args.len(index) > max);
      if (key === undefined) return false;
      return `ERR max key size exceeded. Limit: ${max} bytes, Actual: ${args.len(key.index)} bytes`;
    },
  };

const oneDatabase: RuleMaker = ({ selectError }, command) =>
  selectError !== undefined &&
  command.spec.databases !== undefined && {
    about: 'with another database',
    reason: 'The service has only database 0.',
    error: (args) =>
      namedDatabases(command, args).some(({ db }) => db !== 0) &&
      (command.fullName === 'select' ? selectError : DB_INDEX_OUT_OF_RANGE.text),
  };

const scriptKey: RuleMaker = ({ scriptsNeedKey }, { fullName }) =>
  scriptsNeedKey === true &&
  fullName.startsWith('eval') && {
    about: 'without keys',
    reason: 'The service requires at least one key for a script.',
    error: (args) =>
      args.text(2) === '0' && 'ERR Lua scripts without any input keys are not supported.',
  };

const outsideTransactions: RuleMaker = ({ notInTransaction }, { fullName }) =>
  isListed(fullName, notInTransaction) && {
    about: 'in a transaction',
    reason: 'The service runs it only outside MULTI.',
    error: (_, { transaction }) =>
      transaction !== undefined && 'ERR command not supported inside transaction',
  };

const smallDatabase: RuleMaker = ({ maxKeysForKeys: max }, { fullName }) =>
  max !== undefined &&
  fullName === 'keys' && {
    about: 'in such a large database',
    reason: `The service allows it with up to ${max} keys. Use SCAN.`,
    error: (_, { db }) =>
      db.size > max &&
      'ERR KEYS command is disabled because total number of keys is too large, please use SCAN',
  };

const oneDirective: RuleMaker = ({ onlyDirective }, { fullName }) =>
  onlyDirective !== undefined &&
  fullName === 'config|set' && {
    about: 'with this directive',
    reason: `The service can set only ${onlyDirective}.`,
    error(args) {
      for (let i = 2; i < args.count; i += 2)
        if (args.text(i).toLowerCase() !== onlyDirective)
          return `ERR CONFIG SET supports only ${onlyDirective}`;
      return false;
    },
  };

const oneSlot: RuleMaker = ({ oneSlotExcept }, command) => {
  if (oneSlotExcept === undefined || isListed(command.fullName, oneSlotExcept)) return false;
  if (command.has(Trait.RunsTransaction))
    return { ...ONE_SLOT, error: (_, { transaction }) => slotError(transaction?.queue ?? []) };
  return { ...ONE_SLOT, error: (args) => slotError([{ args, command }]) };
};

function slotError(requests: readonly { args: Args; command: Command }[]): string | false {
  const slots = requests.flatMap(({ args, command }) =>
    slotArguments(command, args).map((i) => slotAt(args, i)),
  );
  return slots.some((slot) => slot !== slots[0]) && CROSS_SLOT;
}

const MAKERS = [
  argumentCount,
  requestSize,
  keySize,
  oneDatabase,
  scriptKey,
  outsideTransactions,
  smallDatabase,
  oneDirective,
];

/** @param isCluster whether respd runs in cluster mode, where it checks the slots anyway */
export function serviceRules(
  command: Command,
  { service }: EmulatedServer,
  isCluster: boolean,
): ServiceRule[] {
  if (service === undefined) return [];
  return (isCluster ? MAKERS : [...MAKERS, oneSlot]).flatMap(
    (make) => make(service, command) || [],
  );
}
