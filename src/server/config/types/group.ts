/** The values of `synchronous-group` and `synchronous-members`, what they imply, and with what they conflict. */
import { type GroupSeat, seatText } from '../../../formats/group-seat.js';
import { addressText, bracketed } from '../../../text/host-port.js';
import { type Directive, type DirectiveFacts, type Kind, Refusal } from '../directive.js';
import { type MasterAddress, wordsOf } from './list.js';

/** Other servers' messages and the data files have the name, so it must need no quoting. */
const NAME = /^[\w.-]{1,64}$/;

const GROUP: Kind<GroupSeat | null, GroupSeat | null, GroupSeat | null | string> = {
  title: 'name, seat and size, or ""',
  takesMany: true,
  parse(args) {
    if (args.join('') === '') return null;
    if (args.length !== 3)
      return new Refusal('expected a name, a seat and a size, as in: orders 1 3');
    const [name, seat, size] = args as [string, string, string];
    if (!NAME.test(name))
      return new Refusal("the name must be at most 64 letters, digits, '.', '-' or '_'");
    if (size !== '2' && size !== '3') return new Refusal('the size must be 3 or 2');
    if (!/^[1-3]$/.test(seat) || seat > size)
      return new Refusal(`the seat must be between 1 and ${size}`);
    return { name, seat: Number(seat), size: Number(size) };
  },
  format: seatText,
  rewrite: (group) => (group === null ? [] : [{ text: seatText(group), isNeeded: true }]),
  equal: (a, b) => seatText(a) === seatText(b),
  toValue: (group) => group,
  argumentsOf: (natural) => wordsOf(typeof natural === 'string' ? natural : seatText(natural)),
};

/** Declares a directive that holds a seat in a group. The value is null outside a group. */
export function groupSeat(
  facts: DirectiveFacts,
): Directive<GroupSeat | null, GroupSeat | null, GroupSeat | null | string> {
  return { kind: GROUP, default: null, ...facts };
}

/** The addresses of the members. The port 0 stands for this server's. */
type Members = readonly MasterAddress[];
type MembersNatural = readonly string[] | string;

/** A group that elects its master has this size. */
export const ELECTING_SIZE = 3;
const MAX_PORT = 65535;
/** How far the default of `synchronous-port` lies above the server's port. */
const PORT_DISTANCE = 1000;
/** A name or an IPv4 address, or an IPv6 address, which needs brackets before a port. */
const ADDRESS =
  /^(?:([\w.-]{1,253})|\[([\da-f:.]+)\])(?::(\d{1,5}))?$|^([\da-f.]*:[\da-f]*:[\da-f:.]+)$/i;

const MEMBERS: Kind<Members, Members, MembersNatural> = {
  title: 'three addresses, or ""',
  takesMany: true,
  parse(args) {
    const members: MasterAddress[] = [];
    for (const word of args.filter(Boolean)) {
      const [, name, inBrackets, port, bare] = ADDRESS.exec(word) ?? [];
      const host = name ?? inBrackets ?? bare;
      if (host === undefined || Number(port) < 1 || Number(port) > MAX_PORT)
        return new Refusal(
          `'${word}' is not HOST or HOST:PORT. Separate the addresses with spaces`,
        );
      members.push({ host, port: Number(port ?? 0) });
    }
    if (members.length === 0 || members.length === ELECTING_SIZE) return members;
    return new Refusal("expected the addresses of all three members, including this server's");
  },
  format: membersText,
  rewrite: (members) =>
    members.length > 0 ? [{ text: membersText(members), isNeeded: true }] : [],
  equal: (a, b) => membersText(a) === membersText(b),
  toValue: (members) => members,
  argumentsOf: (natural) => (typeof natural === 'string' ? wordsOf(natural) : [...natural]),
};

function membersText(members: Members): string {
  return members
    .map(({ host, port }) => (port ? addressText(host, port) : bracketed(host)))
    .join(' ');
}

/** Declares a directive that holds the addresses of a group's members. */
export function groupMembers(facts: DirectiveFacts): Directive<Members, Members, MembersNatural> {
  return { kind: MEMBERS, default: [], ...facts };
}

interface GroupValues {
  readonly 'synchronous-group': GroupSeat | null;
  readonly 'synchronous-members': Members;
  readonly port: number;
  readonly 'tls-port': number;
  readonly 'tls-replication': boolean;
}

/** Whether the members choose their master themselves. */
export function elects(values: GroupValues): boolean {
  return values['synchronous-members'].length > 0;
}

export function isMember(values: GroupValues): boolean {
  return values['synchronous-group'] !== null || elects(values);
}

/** `synchronous-members`, with a port in each address. */
export function memberAddresses(values: GroupValues): MasterAddress[] {
  const own = (values['tls-replication'] && values['tls-port']) || values.port;
  return values['synchronous-members'].map(({ host, port }) => ({ host, port: port || own }));
}

/** The values that a member needs. With the last two at `no`, its data could differ from its master's. */
const MEMBERS_NEED = {
  'cluster-enabled': false,
  'replica-read-only': true,
  'replica-ignore-maxmemory': true,
} as const;

type Needed = keyof typeof MEMBERS_NEED;

/** @returns why a member cannot run with these values */
export function groupConflict(
  values: Readonly<Record<Needed, boolean>> & GroupValues,
): string | undefined {
  if (!isMember(values)) return undefined;
  const names = Object.keys(MEMBERS_NEED) as Needed[];
  const name = names.find((each) => values[each] !== MEMBERS_NEED[each]);
  if (name !== undefined)
    return `${groupDirectiveOf(values)} cannot be used with ${name} ${valueText(values[name])}`;
  if (!elects(values)) return undefined;
  if ((values['synchronous-group']?.size ?? ELECTING_SIZE) !== ELECTING_SIZE)
    return 'synchronous-members needs a group of the size 3';
  const addresses = memberAddresses(values);
  if (addresses.some(({ port }) => port === 0))
    return 'this server has no port for other members, so each address in synchronous-members needs one';
  const texts = addresses.map(({ host, port }) => addressText(host.toLowerCase(), port));
  const twice = texts.find((text, at) => texts.indexOf(text) !== at);
  return twice && `synchronous-members has the address ${twice} twice`;
}

/** The directive that makes a server a member, for messages. */
export function groupDirectiveOf(values: GroupValues): 'synchronous-members' | 'synchronous-group' {
  return elects(values) ? 'synchronous-members' : 'synchronous-group';
}

/** The defaults that a member has in place of the usual ones. A value that is given wins. */
export function memberDefaults(values: GroupValues): Readonly<Record<string, string>> {
  if (!isMember(values)) return {};
  const defaults = { appendonly: 'yes', appendfsync: 'always', 'aof-timestamp-enabled': 'yes' };
  if (!elects(values)) return defaults;
  const { port, 'tls-port': tlsPort } = values;
  const groupPort = (tlsPort || port) + PORT_DISTANCE;
  return {
    ...defaults,
    // What a client has sent over TLS must not be forwarded in the clear.
    ...(tlsPort !== 0 && { 'tls-replication': 'yes' }),
    ...(groupPort > PORT_DISTANCE &&
      groupPort <= MAX_PORT && { 'synchronous-port': `${groupPort}` }),
  };
}

/** The password with which a server logs in to its master, and a member to the others. */
export function masterPassword(
  values: GroupValues & { readonly masterauth: string; readonly requirepass: string },
): string {
  return values.masterauth || (elects(values) ? values.requirepass : '');
}

/** The values with which a member acknowledges only what it has fsynced. */
const DURABLE = {
  appendonly: true,
  appendfsync: 'always',
  'no-appendfsync-on-rewrite': false,
} as const;

/** @returns a directive, with its value, that keeps a member from being durable */
export function weakSetting(
  values: Readonly<Record<keyof typeof DURABLE, boolean | string>>,
): string | undefined {
  const name = (Object.keys(DURABLE) as (keyof typeof DURABLE)[]).find(
    (each) => values[each] !== DURABLE[each],
  );
  return name && `${name} ${valueText(values[name])}`;
}

function valueText(value: boolean | string): string {
  return value === true ? 'yes' : value || 'no';
}
