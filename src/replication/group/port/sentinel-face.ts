/** Lets clients use the members as their Sentinels: the SENTINEL subcommands that they send, and the messages. */
import { answerWith } from '../../../commands/answer.js';
import { replyFields } from '../../../commands/reply-fields.js';
import { helpCommand } from '../../../commands/server/help.js';
import { describeSubcommands } from '../../../commands/usage.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { CommandSpec } from '../../../server/api/command.js';
import {
  type MasterAddress,
  REPLICA_CHANNEL,
  SWITCH_CHANNEL,
} from '../../../server/api/replication/replication.js';
import { LEADERLESS } from '../../replica/role.js';
import { dialMember } from '../election/member-dial.js';
import type { Roster } from '../election/roster.js';
import type { ElectionParts } from '../parts.js';
import type { MemberReport } from '../state/member-report.js';
import type { Route } from './group-port.js';

const NO_SUCH_MASTER = new ReplyError('ERR No such master with that name');
const NO_MASTER_NOW = new ReplyError(LEADERLESS);
const COMMON = {
  since: '2.8.4',
  group: 'sentinel',
  complexity: 'O(1)',
  flags: ['noscript', 'loading', 'stale', 'allow_busy'],
} as const satisfies Partial<CommandSpec>;

type Fields = Record<string, string>;

/** What a member knows of its group. */
export interface GroupView {
  readonly report: MemberReport;
  readonly heard: readonly MemberReport[];
  readonly roster: Roster;
  readonly port: { readonly route: Route | undefined };
  readonly timeoutMs: number;
}

export class SentinelFace {
  /** Removes the command. */
  readonly stop: () => void;
  private announced: MasterAddress | undefined = undefined;

  constructor(
    private readonly parts: ElectionParts,
    private readonly view: GroupView,
  ) {
    const permission = (name: string) => (name === 'sentinel|failover' ? 'failover' : 'ping');
    this.stop = parts.commands.addTemporary(this.declare(), permission);
  }

  /** Tells this server's subscribers if the master is another than before. */
  announce(route: Route | undefined): void {
    if (route === undefined || route.address === this.announced) return;
    const { name } = this.view.report;
    const words = ({ host, port }: MasterAddress) => `${host} ${port}`;
    const publish = (channel: string, text: string) =>
      this.parts.pubsub.announce(Buffer.from(channel), Buffer.from(text));
    const { address } = route;
    publish(SWITCH_CHANNEL, `${name} ${words(this.announced ?? address)} ${words(address)}`);
    for (const replica of this.view.roster.servers)
      if (replica.address !== address)
        publish(
          REPLICA_CHANNEL,
          `slave ${replica.name} ${words(replica.address)} @ ${name} ${words(address)}`,
        );
    this.announced = address;
  }

  private declare(): CommandSpec {
    const ofGroup = (name: string, summary: string, run: (call: Call) => void): CommandSpec => ({
      ...COMMON,
      name,
      summary,
      arity: 3,
      args: 'master-name',
      reply: 'any',
      run: (call) => {
        if (call.args.text(2) === this.view.report.name) run(call);
        else if (name === 'get-master-addr-by-name') call.reply.nilArray();
        else throw NO_SUCH_MASTER;
      },
    });
    const replicas = (call: Call) => replyList(call, this.replicas());
    const subcommands: CommandSpec[] = [
      ofGroup('get-master-addr-by-name', "Returns the master's host and port.", ({ reply }) => {
        const { address } = this.view.port.route ?? {};
        if (address === undefined) reply.nilArray();
        else reply.bulkTexts([address.host, `${address.port}`]);
      }),
      ofGroup('master', "Returns the master's state.", ({ reply }) =>
        replyFields(reply, this.master(this.expectRoute())),
      ),
      ofGroup('replicas', 'Lists the members that are not the master.', replicas),
      ofGroup('slaves', 'Is the same as REPLICAS.', replicas),
      ofGroup('sentinels', 'Lists the other members.', (call) => replyList(call, this.sentinels())),
      {
        ...ofGroup('failover', 'Makes the master hand over to another member.', (call) =>
          this.failOver(call),
        ),
        flags: ['admin', 'noscript', 'stale', 'no_multi'],
      },
      {
        ...COMMON,
        name: 'masters',
        summary: 'Lists the master, if there is one.',
        arity: 2,
        reply: 'any',
        run: (call) =>
          replyList(
            call,
            [this.view.port.route ?? []].flat().map((route) => this.master(route)),
          ),
      },
    ];
    const help = helpCommand('SENTINEL', '6.2.0', [], () => describeSubcommands(subcommands));
    const summary = 'Tells clients the master of this synchronous group, as a Sentinel would.';
    return {
      ...COMMON,
      name: 'sentinel',
      summary,
      arity: -2,
      reply: 'any',
      subcommands: [...subcommands, help],
    };
  }

  private expectRoute(): Route {
    const { route } = this.view.port;
    if (route === undefined) throw NO_MASTER_NOW;
    return route;
  }

  private master({ seat, term }: Route): Fields {
    return {
      ...this.instance(seat, 'master'),
      name: this.view.report.name,
      'role-reported': 'master',
      'config-epoch': `${term}`,
      'num-slaves': '2',
      'num-other-sentinels': '2',
      quorum: '2',
    };
  }

  private replicas(): Fields[] {
    const { address, seat: masterSeat } = this.view.port.route ?? {};
    return this.seatsExcept(masterSeat).map((seat) => {
      const { follows, isIntact, position } = this.reportOf(seat) ?? {};
      const isLinked = isIntact === true && follows === masterSeat;
      return {
        // Clients would read from a member that has no data yet.
        ...this.instance(seat, 'slave', isLinked),
        'role-reported': 'slave',
        'master-link-status': isLinked ? 'ok' : 'err',
        'master-host': address?.host ?? '?',
        'master-port': `${address?.port ?? 0}`,
        'slave-repl-offset': `${position?.offset ?? 0}`,
      };
    });
  }

  private sentinels(): Fields[] {
    return this.seatsExcept(this.view.report.seat).map((seat) => this.instance(seat, 'sentinel'));
  }

  private seatsExcept(excepted: number | undefined): number[] {
    return this.view.roster.servers.map((_, at) => at + 1).filter((seat) => seat !== excepted);
  }

  private reportOf(seat: number): MemberReport | undefined {
    return [this.view.report, ...this.view.heard].find((report) => report.seat === seat);
  }

  private instance(seat: number, kind: string, isUsable = true): Fields {
    const { address, name } = this.view.roster.servers[seat - 1]!;
    const runId = this.reportOf(seat)?.runId;
    return {
      name,
      ip: address.host,
      port: `${address.port}`,
      runid: runId ?? '',
      flags: runId !== undefined && isUsable ? kind : `s_down,${kind},disconnected`,
      'down-after-milliseconds': `${this.view.timeoutMs}`,
    };
  }

  /** Sends the master FAILOVER, also if that is this server. */
  private failOver(call: Call): void {
    const { clock } = this.parts;
    const { timeoutMs } = this.view;
    const { address } = this.expectRoute();
    const { promise, resolve } = Promise.withResolvers<string | undefined>();
    const request = ['FAILOVER', 'TIMEOUT', `${timeoutMs}`];
    const end = (error?: string): void => {
      close();
      clock.clearTimer(timer);
      resolve(error);
    };
    const onFailure = (why: string) =>
      end(why.startsWith('-') ? why.slice(1) : `ERR The master failed: ${why}`);
    const timer = clock.setTimer(() => onFailure('it does not answer'), timeoutMs);
    const close = dialMember(this.parts, {
      address,
      request,
      isOwn: true,
      onAnswer: () => end(),
      onFailure,
    });
    answerWith(call, promise, (reply, error) =>
      error === undefined ? reply.ok() : reply.error(error),
    );
  }
}

function replyList({ reply }: Call, instances: readonly Fields[]): void {
  reply.array(instances.length);
  for (const fields of instances) replyFields(reply, fields);
}
