/** Tells the members that watch this server its state. Every server does, so that one with data can be converted. */
import { ReplyError } from '../../../resp/reply-error.js';
import type { Client } from '../../../server/clients/client.js';
import type { Transport } from '../../../server/clients/transport.js';
import type { Member } from '../member.js';
import type { ElectionParts } from '../parts.js';
import { formatReport, isWatch, type MemberReport } from '../state/member-report.js';
import { ZERO } from '../state/position.js';

const MALFORMED = new ReplyError('GROUP The request is malformed, or from a later release.');
/** A watcher asks ten times a second, so its connection is dead. */
const SILENT_SECONDS = 60;

/** The part of a report that does not depend on an election. */
export function plainReport(parts: ElectionParts, member: Member | undefined): MemberReport {
  const { config, keyspace, persistence, runId } = parts;
  const { asMaster, group, own } = member ?? {};
  const isLoading = member?.isRunning === false || persistence.dataLoading.isActive;
  const joined =
    asMaster?.rules.seats.filter(({ link }) => link.isAlive || link.isInFullSync) ?? [];
  return {
    runId,
    mode: member === undefined ? 'single' : 'member',
    condition: isLoading ? 'loading' : 'ready',
    name: group?.name ?? '-',
    seat: group?.seat ?? 0,
    id: own?.id,
    promise: own?.promise ?? 0,
    position: own === undefined ? ZERO : own.position,
    isIntact: own?.isIntact ?? false,
    hasKeys: keyspace.databases.some(({ size }) => size > 0),
    history: parts.exactPosition(),
    isMaster: config.values.replicaof === null,
    term: asMaster?.rules.term ?? 0,
    isFree: false,
    follows: 0,
    successor: 0,
    hears: [],
    joined: joined.map(({ report }) => report.seat),
    list: 0,
  };
}

export class Reporter {
  /** For each connection, the seconds since it has asked. */
  private readonly watchers = new Map<Transport, number>();
  private lastNews = '';

  /** @param onWatcher called for each new one, which shows that a member has come back */
  constructor(
    private readonly parts: ElectionParts,
    private readonly report: () => MemberReport,
    private readonly onWatcher: () => void,
  ) {}

  /** REPLCONF group-watch. The connection is then no client, so no pause, script or limit delays it. @throws ReplyError */
  add(client: Client, text: string): void {
    const { call, clients } = this.parts;
    if (!isWatch(text) || !call.canBlock) throw MALFORMED;
    clients.detach(client, (transport) => {
      const answer = (): void => {
        this.watchers.set(transport, 0);
        send(transport, '+', this.report());
      };
      transport.listen({
        onData: answer,
        onEnd: () => transport.destroy(),
        onDrain() {},
        onClose: () => this.watchers.delete(transport),
      });
      answer();
      this.onWatcher();
    });
  }

  /** Sends the report at once, unless only its offsets have changed. */
  spread(report: MemberReport): void {
    const news = formatReport({ ...report, position: ZERO, history: undefined });
    if (news === this.lastNews) return;
    this.lastNews = news;
    for (const transport of this.watchers.keys()) send(transport, '>', report);
  }

  /** Called once a second. */
  cron(): void {
    for (const [transport, seconds] of this.watchers) {
      if (seconds < SILENT_SECONDS) this.watchers.set(transport, seconds + 1);
      else transport.destroy();
    }
  }

  stop(): void {
    for (const transport of this.watchers.keys()) transport.destroy();
  }
}

function send(transport: Transport, type: '+' | '>', report: MemberReport): void {
  if (transport.hasRoom) transport.writeOwned(Buffer.from(`${type}${formatReport(report)}\r\n`));
}
