/**
 * What the doctor has read from one node. An accessor throws Unread if the node has refused the
 * command behind it, so a check is skipped only if it really needs that command.
 */
import { type NodeEntry, parseNodes } from '../cluster/nodes-table.js';
import type { Member } from '../cluster/problems.js';
import { isAtLeast } from '../platform/version.js';
import type { Reply } from '../server/network/link.js';
import { addressText } from '../text/host-port.js';
import { type InfoFields, infoField, infoParts, parseInfo } from '../text/info-text.js';

/** Its message says which command is missing, and why. */
export class Unread extends Error {}

/** A node that has not answered INFO. */
export interface Failure {
  readonly address: string;
  readonly reason: string;
  /**
   * Unset if the fault may be the doctor's own, such as its login or its TLS options.
   * `absent`: the connection fails. `frozen`: it is accepted, but no reply comes.
   */
  readonly state?: 'absent' | 'frozen' | 'certificate-expired';
  /** `named` is the node whose address the user has given. */
  readonly role?: 'named' | 'master' | 'other';
}

export type Fields = Readonly<Record<string, string | undefined>>;

/** A master as one Sentinel sees it. */
export interface Group {
  readonly name: string;
  readonly master: Fields;
  readonly replicas: readonly Fields[];
  readonly sentinels: readonly Fields[];
}

/** How often something has happened in the last day. */
export interface Recent {
  readonly count: number;
  /** The age of the latest case, or -1. */
  readonly secondsAgo: number;
}

export class Reading {
  /** By request, such as `ACL LIST`. A refusal is an Error. */
  readonly replies = new Map<string, Reply>();
  /** The validity of the certificate that the node has presented, in Unix ms. */
  certificate: { readonly fromMs: number; readonly toMs: number } | undefined = undefined;
  /** Why the loopback addresses that the node names may not be the doctor's, as a predicate. */
  translation: string | undefined = undefined;
  private readonly info: InfoFields;
  private table: (Member & NodeEntry)[] | undefined = undefined;
  private suspected: string[] | undefined = undefined;
  private monitored: Group[] | undefined = undefined;

  constructor(
    readonly address: string,
    info: string,
  ) {
    this.info = parseInfo(info);
  }

  /** A field of INFO. */
  text(name: string): string | undefined {
    return infoField(this.info, name);
  }

  /** @returns NaN, with which no comparison is true, if INFO lacks the field */
  number(name: string): number {
    return Number(this.text(name));
  }

  /** The numbered lines of an INFO section, such as `slave0` and `db3`. */
  lines(section: string, prefix: string): Fields[] {
    return [...(this.info.get(section) ?? [])]
      .filter(([name]) => name.replace(/\d+$/, '') === prefix)
      .map(([, value]) => infoParts(value));
  }

  get role(): 'master' | 'replica' | 'sentinel' {
    if (this.info.has('sentinel')) return 'sentinel';
    return this.text('role') === 'slave' ? 'replica' : 'master';
  }

  /** False for a Sentinel, whose INFO is the same as Redis's. */
  get isRespd(): boolean {
    return this.text('js_heap_limit') !== undefined;
  }

  get isRedis6(): boolean {
    return !isAtLeast(this.text('redis_version') ?? '0', '7.0');
  }

  get isInCluster(): boolean {
    return this.text('cluster_enabled') === '1';
  }

  /** By the node's own clock. */
  get nowSeconds(): number {
    return Math.floor(this.number('server_time_usec') / 1e6);
  }

  has(request: string): boolean {
    return this.replies.has(request) && !(this.replies.get(request) instanceof Error);
  }

  reply(request: string): Reply {
    const reply = this.replies.get(request) ?? null;
    if (reply instanceof Error) throw new Unread(`${request}: ${reply.message}`);
    return reply;
  }

  /** A field of another reply in the format of INFO. */
  field(request: string, name: string): string | undefined {
    return infoField(parseInfo(`# Reply\r\n${this.reply(request)}`), name);
  }

  /** A field of INFO limits. Only respd has them, and each release may have more. */
  limit(name: string): string | undefined {
    return this.has('INFO limits') ? this.field('INFO limits', name) : undefined;
  }

  /** @returns undefined if the server does not record when that happens */
  recent(name: string): Recent | undefined {
    const line = this.limit(name);
    if (line === undefined) return undefined;
    const parts = infoParts(line);
    return { count: Number(parts['last_day']), secondsAgo: Number(parts['seconds_ago']) };
  }

  config(name: string): string | undefined {
    return fieldsOf(this.reply('CONFIG GET'))[name];
  }

  /** The cluster's nodes as this one sees them. */
  get members(): (Member & NodeEntry)[] {
    this.table ??= parseNodes(String(this.reply('CLUSTER NODES'))).map((entry) => ({
      ...entry,
      name: entry.flags.includes('myself') ? this.address : addressText(entry.host, entry.port),
    }));
    return this.table;
  }

  /** Its own line of CLUSTER NODES, without parsing the others. */
  get myself(): NodeEntry | undefined {
    const line = /^\S+ \S+ myself\b.*/m.exec(String(this.reply('CLUSTER NODES')));
    return line ? parseNodes(line[0])[0] : undefined;
  }

  /** The IDs of the cluster's nodes that do not answer this one, without parsing the others. */
  get suspects(): string[] {
    this.suspected ??= Array.from(
      String(this.reply('CLUSTER NODES')).matchAll(/^(\S+) \S+ \S*,fail\??[ ,]/gm),
      ([, id]) => id!,
    );
    return this.suspected;
  }

  /** The masters that this Sentinel monitors. */
  get groups(): Group[] {
    const list = (request: string) => itemsOf(this.reply(`SENTINEL ${request}`)).map(fieldsOf);
    this.monitored ??= list('MASTERS').map((master) => ({
      name: master['name'] ?? '',
      master,
      replicas: list(`REPLICAS ${master['name']}`),
      sentinels: list(`SENTINELS ${master['name']}`),
    }));
    return this.monitored;
  }
}

export function itemsOf(reply: Reply | undefined): Reply[] {
  return Array.isArray(reply) ? reply : [];
}

/** Converts a reply of names and values. A value that is a list is joined with commas. */
export function fieldsOf(reply: Reply): Fields {
  const items = itemsOf(reply).map(String);
  return Object.fromEntries(
    items.flatMap((name, i) => (i % 2 === 0 ? [[name, items[i + 1]]] : [])),
  );
}
