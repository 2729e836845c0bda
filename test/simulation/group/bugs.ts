/** Planted bugs that the simulation must detect. Each breaks one rule of docs/group-design.md. */
import type { MasterRole } from '../../../src/replication/group/master-role.js';
import type { Member } from '../../../src/replication/group/member.js';
import { ZERO } from '../../../src/replication/group/state/position.js';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import type { Bug } from '../scenario.js';
import { after, around, type Machine } from './machine.js';

function inMember(patch: (member: Member, machine: Machine) => void): Bug<Machine> {
  return (machine) => machine.eachMember((member) => patch(member, machine));
}

function eachMasterRole(member: Member, patch: (asMaster: MasterRole) => void): void {
  if (member.asMaster !== undefined) patch(member.asMaster);
  after(member, 'lead', () => patch(member.asMaster!));
}

function inMaster(patch: (asMaster: MasterRole, machine: Machine) => void): Bug<Machine> {
  return inMember((member, machine) => eachMasterRole(member, (each) => patch(each, machine)));
}

/** Changes the offset that a member may acknowledge. */
function inLimit(
  change: (member: Member, limit: number, machine: Machine) => number,
): Bug<Machine> {
  return inMember((member, machine) =>
    around(member.files, 'limit', (limit) => change(member, limit(), machine)),
  );
}

/** In a new term, it is enough that all commands are fsynced. */
function skipsFsyncOfTerm(isMaster: boolean): Bug<Machine> {
  return inLimit(({ asMaster, own }, limit, { server }) => {
    const { appended, syncedGroup } = server.appendOnly.file.writer;
    const skips = (asMaster !== undefined) === isMaster && syncedGroup?.appended === appended;
    return skips ? own.position!.offset : limit;
  });
}

export const groupBugs: Readonly<Record<string, Bug<Machine>>> = {
  intactAfterRestart: inMember((member) =>
    after(member, 'restore', () => (member.own.isIntact = true)),
  ),

  intactAtAdmission: inMember(({ own }) =>
    after(own, 'admit', (goal) => (own.isIntact ||= goal !== undefined)),
  ),

  /** Only the promise 1 reaches group.conf, so a restart does not make the member blank. */
  unsavedPromise: inMember((member) =>
    around(member, 'save', (save, state) =>
      save({ ...state, promise: Math.min(state.promise, 1) }),
    ),
  ),

  /** Rule 6: neither side of an admission looks at the member's promise. */
  ignoredPromise: inMember((member) => {
    const { own } = member;
    around(own, 'admit', (admit, position, id) => {
      own.promise = Math.min(own.promise, position.term);
      return admit(position, id);
    });
    eachMasterRole(member, ({ rules }) =>
      around(rules, 'join', (join, link, report) =>
        join(link, { ...report, promise: Math.min(report.promise, rules.term || Infinity) }),
      ),
    );
  }),

  beginBeforeAnswers: inMaster(({ rules }) =>
    around(rules, 'hasAccepted', (_, { offered }, term) => offered === term),
  ),

  /** A member with a later term and a lower offset does not count as ahead. */
  offsetsAlone: inMaster(({ rules }) =>
    around(rules, 'join', (join, link, report) => {
      const [own, other] = [rules.own.position, report.position];
      const isHidden = own && other && other.term > own.term && other.offset <= own.offset;
      return join(link, isHidden ? { ...report, position: { ...other, term: own.term } } : report);
    }),
  ),

  termAtAdmission: inMember(({ own }) =>
    after(own, 'admit', (goal) => goal && own.place(goal.position, own.id)),
  ),

  pingWithoutTerm: inMaster((asMaster, { server }) =>
    after(asMaster, 'keepAlive', () => {
      const ping = encodeRequest('ping');
      const { source, term } = asMaster.rules;
      if (term === 0 && source === undefined) server.replication.stream.raw(ping, 0, ping.length);
    }),
  ),

  readWithoutPing: inMaster((asMaster) =>
    after(asMaster, 'beginTerm', () => {
      const held = asMaster.held!;
      held.markCommand = (client) => held.mark(client);
    }),
  ),

  /** A member loads any snapshot, and expects the stream to bring the rest. */
  olderSnapshot: inMember(({ own }) => {
    let isOld = false;
    around(own, 'takesSnapshot', (takes, goal, offset) => {
      isOld = !takes(goal, offset);
      return true;
    });
    around(own, 'follow', (follow, goal, isFull) => follow(goal, isFull && !isOld));
  }),

  /** Rule 3: a blank member gets an offer that was made before it joined. */
  earlierOffer: inMaster(({ rules }) =>
    after(rules, 'join', () => {
      for (const seat of rules.seats)
        if (seat.report.promise === 0) Object.assign(seat, { joinedAfter: 0 });
    }),
  ),

  /** Rule 7 */
  blankAdmittedAtOnce: inMaster(({ rules }) => around(rules, 'needsProof', () => false)),

  /** Rule 7: a master whose other members are all blank keeps its term. */
  waitsForNobody: inMaster(({ rules }) =>
    around(rules, 'endTerm', (end, why) => why.startsWith('All other') || end(why)),
  ),

  /** A durable replica acknowledges what it has only applied. */
  ackBeforeFsync: inLimit((member, limit) =>
    member.asMaster ? limit : member.own.position!.offset,
  ),

  releaseBeforeFsync: inLimit((member, limit) =>
    member.asMaster ? member.own.position!.offset : limit,
  ),

  unsyncedTermOfMaster: skipsFsyncOfTerm(true),
  unsyncedTermOfReplica: skipsFsyncOfTerm(false),

  /** The temporary incr file of an AOF without a base counts as fsynced. */
  unlistedFile: ({ server }) =>
    Object.defineProperty(server.persistence.appendOnly, 'isCurrent', { value: true }),

  markAfterEverysec: inMember(({ files, own }) =>
    around(files, 'limit', (limit) => (files.isDurable ? limit() : own.position!.offset)),
  ),

  /** A member that becomes durable writes the mark at once. */
  markBeforeFsync: inLimit(({ files, own }, limit) => {
    if (files.isDurable && own.mark === undefined) own.setMark({ file: 'aof', position: ZERO });
    return limit;
  }),

  markWithoutSync: inMember((member) =>
    after(member, 'restore', () =>
      member.save({ ...member.own, mark: { file: 'aof', position: ZERO } }),
    ),
  ),

  markAfterRepair: ({ server }) => void (server.replication.restart.onDamage = () => undefined),

  /** Rule 9: the master overlooks the ID in a join. */
  positionAcrossIds: inMaster(({ rules }) =>
    around(rules, 'join', (join, link, report) => join(link, { ...report, id: rules.own.id })),
  ),

  messagesNotHeld: inMaster((asMaster, { server }) =>
    after(asMaster, 'beginTerm', () => (server.execution.pushes.beforePush = undefined)),
  ),

  /** The master at zero without keys begins a term, although a member has keys. */
  emptyMasterWins: inMaster(({ rules }) =>
    around(rules, 'join', (join, link, report) => join(link, { ...report, hasKeys: false })),
  ),
};
