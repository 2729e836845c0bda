/**
 * The modules of the emulated server. Redis 8 numbers its modules like itself. An earlier Redis is
 * taken to have those of Redis Stack of its series. Valkey's modules are separate projects with
 * fewer commands.
 */
import { isAtLeast } from '../../platform/version.js';
import type { Command } from '../../server/api/command-table.js';
import type { ModuleName } from '../../server/api/declaration.js';
import { isAmong, requirementOf } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { declaredSince } from './declared-versions.js';

interface ValkeyModule extends ModuleName {
  /** The first series of Valkey that has this release. */
  readonly since: string;
  readonly commands: RegExp;
}

interface OptionalModule {
  /** Its name in `emulate`. */
  readonly word: string;
  /** Its version in each series of Redis Stack. */
  readonly stack: Readonly<Record<string, string>>;
  /** Oldest first. */
  readonly valkey?: readonly ValkeyModule[];
}

/** By the name in respd's MODULE LIST. Vector sets are not here: every Redis 8 has them. */
const OPTIONAL: Readonly<Record<string, OptionalModule | undefined>> = {
  ReJSON: {
    word: 'json',
    stack: { '6.2': '2.4', '7.0': '2.4', '7.2': '2.6', '7.4': '2.8' },
    valkey: [{ since: '7.2', name: 'json', version: 10002, commands: /^json\.(?!merge|numpowby)/ }],
  },
  search: {
    word: 'search',
    stack: { '6.2': '2.6', '7.0': '2.6', '7.2': '2.8', '7.4': '2.10' },
    valkey: [
      {
        since: '8.0',
        name: 'search',
        version: 10000,
        commands: /^ft\.(create|dropindex|info|_list|search)$/,
      },
      {
        since: '9.0',
        name: 'search',
        version: 0x01_02_00,
        commands: /^ft\.(create|dropindex|info|_list|search|aggregate)$/,
      },
    ],
  },
  bf: {
    word: 'bloom',
    stack: { '6.2': '2.4', '7.0': '2.4', '7.2': '2.6', '7.4': '2.8' },
    valkey: [
      { since: '8.0', name: 'bf', version: 10001, commands: /^bf\.(?!debug|scandump|loadchunk)/ },
    ],
  },
  timeseries: {
    word: 'timeseries',
    stack: { '6.2': '1.8', '7.0': '1.8', '7.2': '1.10', '7.4': '1.12' },
  },
};

/** @returns a sentence on what the command needs, or undefined if the server has it */
export function unmetNeed(command: Command, server: EmulatedServer): string | undefined {
  const { fullName, parent, spec } = command;
  const own = declaredSince({ ...spec, onlyIn: spec.onlyIn ?? parent?.spec.onlyIn });
  const module = spec.module && OPTIONAL[spec.module.name];
  if (module === undefined) return isAmong(server, own) ? undefined : requirementOf(own);
  const { valkey, word } = module;
  if (server.product === 'valkey') {
    const first = valkey?.find(({ commands }) => commands.test(fullName));
    if (first === undefined) return `It needs Redis with the ${word} module.`;
    if (!isAmong(server, `valkey ${first.since}`))
      return `It needs Redis or Valkey ${first.since} with the ${word} module.`;
  }
  if (!server.modules.includes(word))
    return `It needs the ${word} module. If your server has it, add '${word}' to emulate.`;
  if (server.product === 'valkey' || isAtLeast(`${seriesOf(module, server)}.99`, spec.since))
    return undefined;
  return `It needs version ${spec.since} of the ${word} module.`;
}

/** One of respd's modules as the server's MODULE LIST shows it. */
export function emulatedModule(own: ModuleName, server: EmulatedServer): ModuleName {
  const module = OPTIONAL[own.name];
  if (module === undefined) return own;
  if (server.product === 'valkey')
    return module.valkey!.findLast(({ since }) => isAmong(server, `valkey ${since}`))!;
  const [major, minor] = seriesOf(module, server).split('.').map(Number);
  return { name: own.name, version: major! * 10_000 + minor! * 100 };
}

function seriesOf({ stack }: OptionalModule, server: EmulatedServer): string {
  if (isAmong(server, 'redis 8.0')) return server.series;
  return Object.entries(stack).findLast(
    ([own], i) => i === 0 || isAmong(server, `redis ${own}`),
  )![1];
}
