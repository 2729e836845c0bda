/**
 * The ACL categories of other servers. Before Redis 7, a subcommand has its container's. The command of a
 * module has only those that the module gives it, and none for its flags. Those rows follow the source of
 * RedisJSON, RediSearch, RedisBloom and RedisTimeSeries, which agrees from 8.0 to the previews of 8.10.
 */
import type { CommandTable } from '../../server/command-table/command-table.js';
import { isAmong, type Versions } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { commandsNamed } from './named-commands.js';

const REDIS_6 = 'before redis 7.0';
const REDIS_8 = 'redis 8.0';

/** A later row overrides an earlier one. */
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

  [REDIS_8, 'ft.*', 'search'],
  [REDIS_8, 'ft.search ft.aggregate ft.hybrid ft.profile ft.cursor ft.mget', 'read search'],
  [REDIS_8, 'ft.sugget ft.suglen', 'read search'],
  [REDIS_8, 'ft._dropifx ft.add ft.del ft.sugadd ft.sugdel', 'write search'],
  [REDIS_8, 'ft._dropindexifx ft.dropindex ft.drop', 'write slow dangerous search'],
  // Redis lets no client send it.
  [REDIS_8, 'ft._restoreifnx', 'write slow dangerous search'],
  [REDIS_8, 'ft.tagvals', 'read slow dangerous search'],
  [REDIS_8, 'ft._list', 'admin slow search'],
  [REDIS_8, 'ft.config', 'admin search'],
  // A rule for a category of the container covers its subcommands.
  [REDIS_8, 'ft.config|* ft.cursor|*', ''],

  [REDIS_8, 'bf.exists bf.mexists bf.debug bf.scandump', 'read bloom'],
  [REDIS_8, 'cf.exists cf.mexists cf.count cf.compact cf.debug cf.scandump', 'read cuckoo'],
  [REDIS_8, 'cf.del', 'write cuckoo'],
  [REDIS_8, 'ts.createrule', 'write timeseries'],
  [REDIS_8, 'ts.read', 'read timeseries'],
];

/** In Redis 8, no command of these is in `@slow`. */
const NEVER_SLOW = 'json.* bf.* cf.* cms.* topk.* tdigest.* ts.*';
/**
 * In Redis 8.6 and 8.8, the commands of vector sets are in no category. Later releases were not checked.
 * They stay in `@vectorset`, or a stored rule that denies them would silently stop doing so.
 */
const VECTOR_SETS_BARE = 'before redis 8.10';

/** Must run before any ACL rule names a category. */
export function emulateCategories(table: CommandTable, server: EmulatedServer): void {
  for (const [, names, categories] of CATEGORIES.filter(([versions]) => isAmong(server, versions)))
    for (const command of commandsNamed(table, names))
      command.categories = categories.match(/\w+/g) ?? [];
  if (!isAmong(server, REDIS_8)) return;
  for (const command of commandsNamed(table, NEVER_SLOW))
    command.categories = command.categories.filter((name) => name !== 'slow');
  if (isAmong(server, VECTOR_SETS_BARE))
    for (const command of commandsNamed(table, 'v*')) command.categories = ['vectorset'];
}
