/** The ACL categories of older servers. Before Redis 7, a subcommand has its container's. */
import type { CommandTable } from '../../server/command-table/command-table.js';
import { isAmong, type Versions } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { commandsNamed } from './named-commands.js';

const REDIS_6 = 'before redis 7.0';

const CATEGORIES: readonly [Versions, commands: string, categories: string][] = [
  ['before redis 7.4, valkey 8.0', 'wait waitaof', 'slow connection'],
  [REDIS_6, 'acl|* cluster|* config|* latency|* module|* slowlog|*', 'admin slow dangerous'],
  [REDIS_6, 'client|*', 'admin slow dangerous connection'],
  // Only the web UI can send these.
  [REDIS_6, 'client|setinfo client|no-touch', 'slow connection'],
  [REDIS_6, 'memory|*', 'read slow'],
  [REDIS_6, 'object|*', 'keyspace read slow'],
  [REDIS_6, 'pubsub|*', 'pubsub slow'],
  [REDIS_6, 'xgroup|*', 'write stream slow'],
  [REDIS_6, 'xinfo|*', 'read stream slow'],
  [REDIS_6, 'asking readonly readwrite select', 'keyspace fast'],
  [REDIS_6, 'role', 'fast dangerous'],
  [REDIS_6, 'wait', 'keyspace slow'],
];

/** Must run before any ACL rule names a category. */
export function emulateCategories(table: CommandTable, server: EmulatedServer): void {
  for (const [, names, categories] of CATEGORIES.filter(([versions]) => isAmong(server, versions)))
    for (const command of commandsNamed(table, names)) command.categories = categories.split(' ');
}
