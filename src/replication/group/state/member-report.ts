/**
 * What the servers in `synchronous-members` tell each other. Each opens a connection to each:
 *
 *     REPLCONF group-watch "v=1"     from here on, the connection carries no commands
 *         +v=1 run=ID mode=elects name=mymaster seat=2 promise=7 term=7 offset=912 serves=7 hears=13 …
 *     a newline                      asks again
 *         >v=1 run=ID …              news of a change, which is sent at once, and answers nothing
 *
 * A set of seats is a string of digits, and 0 stands for none. The rules for versions are those of messages.ts.
 */
import { formatFields, NO_ID, parseFields } from './messages.js';
import { type Report, ZERO } from './position.js';

/** `elects`: it has `synchronous-members`. `member`: it has only `synchronous-group`. `single`: it has neither. */
const MODES = ['elects', 'member', 'single'] as const;
/**
 * Only a `ready` member stands. One is `resting` after a candidacy that has failed, and `busy` with a script. It
 * is `stuck` if it cannot write, or has answered BUSY for the failover timeout.
 */
const CONDITIONS = ['ready', 'resting', 'loading', 'busy', 'stopping', 'stuck'] as const;

export interface MemberReport extends Report {
  readonly runId: string;
  readonly mode: (typeof MODES)[number];
  readonly condition: (typeof CONDITIONS)[number];
  readonly name: string;
  /** 0 if it knows of none. */
  readonly seat: number;
  /** The replication ID and offset of its data, by which data from outside the group is compared. */
  readonly history: { readonly id: string; readonly offset: number } | undefined;
  /** Whether it reports the role `master`. Without a term, it *stands*. */
  readonly isMaster: boolean;
  /** The term that it serves, or 0. */
  readonly term: number;
  /** Rule E2. */
  readonly isFree: boolean;
  /** The seat that it follows, and the one to which it hands over; 0 for none. */
  readonly follows: number;
  readonly successor: number;
  /** The seats whose reports it has, and those that have joined it and are not silent. */
  readonly hears: readonly number[];
  readonly joined: readonly number[];
  /** A checksum of its `synchronous-members`. */
  readonly list: number;
}

export const WATCH = formatFields({});

export function isWatch(text: string): boolean {
  return parseFields(text, [], []) !== undefined;
}

export function formatReport(report: MemberReport): string {
  const { condition, follows, successor, history, list, mode, name, position, promise, seat } =
    report;
  return formatFields({
    run: report.runId,
    mode,
    condition,
    name,
    seat,
    id: report.id ?? NO_ID,
    promise,
    ...(position ?? ZERO),
    known: Number(position !== undefined),
    intact: Number(report.isIntact),
    keys: Number(report.hasKeys),
    history: history?.id ?? NO_ID,
    at: history?.offset ?? 0,
    master: Number(report.isMaster),
    serves: report.term,
    free: Number(report.isFree),
    follows,
    successor,
    hears: report.hears.join('') || 0,
    joined: report.joined.join('') || 0,
    list,
  });
}

/** @returns undefined if the text is malformed, or of another version */
export function parseReport(text: string): MemberReport | undefined {
  const fields = parseFields(
    text,
    ['run', 'mode', 'condition', 'name', 'id', 'history'],
    [
      ...([
        'seat',
        'promise',
        'term',
        'offset',
        'known',
        'intact',
        'keys',
        'at',
        'master',
      ] as const),
      ...(['serves', 'free', 'follows', 'successor', 'hears', 'joined', 'list'] as const),
    ],
  );
  const mode = MODES.find((each) => each === fields?.mode);
  const condition = CONDITIONS.find((each) => each === fields?.condition);
  if (fields === undefined || mode === undefined || condition === undefined) return undefined;
  const { follows, successor, history, id, list, name, offset, promise, seat, term } = fields;
  return {
    runId: fields.run,
    mode,
    condition,
    name,
    seat,
    id: id === NO_ID ? undefined : id,
    promise,
    position: fields.known === 1 ? { term, offset } : undefined,
    isIntact: fields.intact === 1,
    hasKeys: fields.keys === 1,
    history: history === NO_ID ? undefined : { id: history, offset: fields.at },
    isMaster: fields.master === 1,
    term: fields.serves,
    isFree: fields.free === 1,
    follows,
    successor,
    hears: seatsOf(fields.hears),
    joined: seatsOf(fields.joined),
    list,
  };
}

function seatsOf(digits: number): number[] {
  return digits === 0 ? [] : Array.from(`${digits}`, Number);
}
