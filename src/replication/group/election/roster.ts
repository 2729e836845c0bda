/** The servers in `synchronous-members`: which of them is this one, and which count as the other members. */
import { crc32 } from '../../../formats/crc32.js';
import { idsDiffer } from '../../../formats/group-record.js';
import { memberAddresses } from '../../../server/config/types/group.js';
import { addressText } from '../../../text/host-port.js';
import type { ElectionParts } from '../parts.js';
import type { MemberReport } from '../state/member-report.js';
import type { AwakeClock } from './awake-clock.js';
import { WatchedServer } from './watched-server.js';

/** What a report must agree with. */
export type Identity = Pick<MemberReport, 'id' | 'name' | 'seat'>;

export class Roster {
  /** In the order of the list, which is that of the seats. */
  servers: readonly WatchedServer[] = [];
  checksum = 0;

  constructor(
    private readonly parts: ElectionParts,
    private readonly time: AwakeClock,
    private readonly onChange: () => void,
  ) {
    this.update();
  }

  /** Follows the configuration. The connections to unchanged addresses stay. */
  update(): void {
    const { onChange, parts, servers: old, time } = this;
    this.servers = memberAddresses(parts.config.values).map((address, at) =>
      old[at]?.name === addressText(address.host, address.port)
        ? old[at]
        : new WatchedServer(parts, time, address, onChange),
    );
    for (const server of old) if (!this.servers.includes(server)) server.stop();
    const text = Buffer.from(this.servers.map(({ name }) => name).join(' '));
    this.checksum = crc32(text, 0, text.length) >>> 0;
  }

  /** Once this server has answered at the address of its seat, that is left alone. */
  tick(ownSeat: number): void {
    for (const [at, server] of this.servers.entries())
      if (!server.isSelf || at + 1 !== ownSeat) server.tick();
  }

  /** A member has come back, so the addresses that have failed are tried at once. */
  retry(): void {
    for (const server of this.servers) server.retry();
  }

  stop(): void {
    for (const server of this.servers) server.stop();
  }

  get isAwaited(): boolean {
    return this.servers.some(({ isAwaited }) => isAwaited);
  }

  /** The places in the list, from 1, at which this server has answered. */
  get ownPlaces(): number[] {
    return this.servers.flatMap(({ isSelf }, at) => (isSelf ? [at + 1] : []));
  }

  /** The name of the group whose members have the same list, unless they disagree. */
  get groupName(): string | undefined {
    const reports = this.servers.flatMap(({ report }) => report ?? []);
    const members = reports.filter(({ list, promise }) => promise > 0 && list === this.checksum);
    const names = new Set(members.map(({ name }) => name));
    return names.size === 1 ? [...names][0] : undefined;
  }

  /** The reports of the other members. A server that is no member yet gets the seat of its place. */
  heard(own: Identity): MemberReport[] {
    return this.servers.flatMap((server, at) => {
      if (server.report === undefined || this.problemOf(server, own) !== undefined) return [];
      return { ...server.report, seat: at + 1 };
    });
  }

  /** Why the server at an address does not count as another member. */
  problemOf(server: WatchedServer, own: Identity): string | undefined {
    const { isSelf, problem, report } = server;
    const place = this.servers.indexOf(server) + 1;
    if (isSelf) return 'it is this server';
    if (report === undefined) return problem ?? 'it has not answered yet';
    const { id, mode, name, seat } = report;
    if (place === own.seat) return `it is not this server, which has the seat ${place}`;
    if (mode === 'single') return undefined;
    if (name !== own.name) return `it is in the group ${name}, not ${own.name}`;
    if (idsDiffer(id, own.id)) return `it is in another group, whose ID is ${id}, not ${own.id}`;
    if (seat === 0) return 'it has not found its own address in its synchronous-members yet';
    if (seat === place) return undefined;
    return `it has the seat ${seat}, but is at place ${place} of this list. All lists need the same order`;
  }

  /** One sentence for each address that is neither this server nor another member. */
  problems(own: Identity): string[] {
    return this.servers.flatMap((server) => {
      const problem = server.isSelf ? undefined : this.problemOf(server, own);
      return problem === undefined ? [] : `${server.name}: ${problem}.`;
    });
  }

  /** Why the list gives this server no seat. @param seat that of `synchronous-group` or group.conf, or 0 */
  whySeatless(seat: number): string {
    const [place, other] = this.ownPlaces;
    const nameAt = (at: number) => this.servers[at - 1]!.name;
    const bind = this.parts.config.textOf('bind');
    if (place === undefined)
      return `None of the addresses in synchronous-members leads to this server, which has 'bind ${bind}'.`;
    if (other !== undefined)
      return `${nameAt(place)} and ${nameAt(other)} in synchronous-members both lead to this server.`;
    const conflict = `This server is at place ${place} of synchronous-members, but`;
    if (this.parts.config.values['synchronous-group'] !== null)
      return `${conflict} synchronous-group gives it the seat ${seat}. Restore the list's order, or if this is a copy of another member's configuration, remove synchronous-group.`;
    return (
      `${conflict} its group.conf has the seat ${seat}. ` +
      "Restore the list's order, or if these files are a copy of another member's, start with an empty dir."
    );
  }
}
