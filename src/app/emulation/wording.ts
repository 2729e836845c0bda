/** Errors that the emulated server words differently. Each row replaces a part of respd's text. */
import { badSubcommandText } from '../../commands/bad-subcommand.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { EmulationApi } from '../../server/api/emulation.js';
import type { CommandTable } from '../../server/command-table/command-table.js';
import { isAmong, type Versions } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { commandsNamed } from './named-commands.js';

/** A row without commands, or for all subcommands, applies to the errors of the gate. */
type Row = [commands: string, ours: RegExp, theirs: string | ((args: Args) => string)];

const SUBCOMMANDS = '*|*';
const NO_SUCH_DATABASE = 'DB index is out of range';
const BAD_FIELD_COUNT = /(Number of fields|(The|Parameter) `numfields`|invalid number of f).*/i;
const VALKEY_FIELD_COUNT =
  'numfields should be greater than 0 and match the provided number of fields';
const FIELD_WRITES = 'h*expire h*expireat hgetex hsetex hgetdel hpersist';

const REDIS_7_0: readonly Row[] = [
  ['', /User \S+ has no/, 'this user has no'],
  [
    '',
    /No permissions to access a (\w+)/,
    'this user has no permissions to access one of the $1s used as arguments',
  ],
  ['xread*', /Unbalanced '\w+'(.*)'.'/, "Unbalanced XREAD$1'$$'"],
  ['bl*pop br* blmove bz*', /timeout is out of range/, 'timeout is negative'],
  ['xsetid', /current max_deleted_entry_id/, 'the target stream top item'],
];

const REDIS_6: readonly Row[] = [
  ['', /(to run the '[^|']+).*/, "$1' command or its subcommand"],
  ['', /it's currently unable to persist to/, 'it is currently not able to persist on'],
  [SUBCOMMANDS, /^ERR wrong number .*\|.*/, (args) => badSubcommandText(args, 'Unknown')],
  ['set setex psetex getex *expire *expireat', /(expire time in) '(\w+)' command/, '$1 $2'],
  ['zdiff* zinter* zunion*', /(is needed for) '(\w+)' command/, '$1 $2'],
  ['geo*', /M, KM, FT, MI/, 'm, km, ft, mi'],
  ['geo*', /WITHCOORD options/, 'WITHCOORDS options'],
  ['lpos', / \.\.\. or use negative.*/, ', ...'],
  ['hincrbyfloat', /value is NaN/, 'increment would produce NaN'],
  ['mset*', /'mset(nx)?' command/, 'MSET'],
  ['xadd', /'xadd' command/, 'XADD'],
];

/** Clients that match the whole text of these errors have failed with Valkey. */
const VALKEY_8: readonly Row[] = [
  ['evalsha*', / Please use EVAL\./, ''],
  ['', /(?<=\b(LOADING|BUSY|MISCONF) |check the )Redis/g, 'Valkey'],
  ['eval* fcall* config|set', /(?<=^(LOADING|MISCONF) )Redis/, 'Valkey'],
];

const VALKEY_9: readonly Row[] = [
  ['select', /SELECT is not allowed in cluster mode/, NO_SUCH_DATABASE],
  [
    'move',
    /MOVE is not allowed in cluster mode/,
    (args) => (args.is(2, '0') ? 'source and destination objects are the same' : NO_SUCH_DATABASE),
  ],
  ['h*ttl h*expiretime', BAD_FIELD_COUNT, 'syntax error'],
  [FIELD_WRITES, BAD_FIELD_COUNT, VALKEY_FIELD_COUNT],
  [FIELD_WRITES, /, must be >= 0/, (args) => ` in '${nameOf(args)}' command`],
  ['hsetex', /wrong number of arguments.*/, VALKEY_FIELD_COUNT],
  ['hgetex hsetex', /(Only one of|unknown argument:) .*/s, 'syntax error'],
];

const VALKEY_9_1: readonly Row[] = [
  ['msetex', /invalid numkeys value/, '$& or out of range'],
  ['msetex', /wrong number of key-value pairs/, 'syntax error'],
  [
    'geo*',
    /could not decode requested zset member/,
    (args) => `member ${args.text(Math.max(args.indexOf('FROMMEMBER', 2) + 1, 2))} does not exist`,
  ],
];

const WORDINGS: readonly [Versions, readonly Row[]][] = [
  ['before redis 7.2', REDIS_7_0],
  ['before redis 7.0', REDIS_6],
  ['valkey 8.0', VALKEY_8],
  ['valkey 9.0', VALKEY_9],
  ['valkey 9.1', VALKEY_9_1],
];

/** Rewords the errors that handlers throw. @returns the same for the gate's errors */
export function rewordErrors(
  table: CommandTable,
  server: EmulatedServer,
): EmulationApi['reworded'] {
  const rows = WORDINGS.flatMap(([versions, some]) => (isAmong(server, versions) ? some : []));
  for (const row of rows)
    for (const command of commandsNamed(table, row[0])) {
      const { run } = command;
      command.restrict((call) => {
        try {
          run(call);
        } catch (error) {
          if (!(error instanceof ReplyError && call.emulation && row[1].test(error.text)))
            throw error;
          throw new ReplyError(replaced(error.text, row, call.args));
        }
      });
    }
  const ofGate = rows.filter(([names]) => names === '' || names === SUBCOMMANDS);
  return (error, args) => ofGate.reduce((text, row) => replaced(text, row, args), error);
}

function replaced(text: string, [, ours, theirs]: Row, args: Args): string {
  if (typeof theirs === 'string') return text.replace(ours, theirs);
  return text.replace(ours, () => theirs(args));
}

function nameOf(args: Args): string {
  return args.text(0).toLowerCase();
}
