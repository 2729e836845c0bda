/** The numbered rules of docs/group-design.md, one step at a time. */
import { describe, expect, test } from 'vitest';
import { explain } from '../../../../src/replication/group/state/explain.js';
import { formatAnswer } from '../../../../src/replication/group/state/messages.js';
import { OwnState } from '../../../../src/replication/group/state/own-state.js';
import { ZERO } from '../../../../src/replication/group/state/position.js';
import { TermRules } from '../../../../src/replication/group/state/term-rules.js';

const at = (term, offset) => ({ term, offset });
const BLANK = { promise: 0, position: ZERO, isIntact: false, hasKeys: false };
const INTACT = { promise: 5, position: at(5, 100), isIntact: true, hasKeys: true };
const RESTARTED = { ...INTACT, isIntact: false };
const UNKNOWN = { ...RESTARTED, position: undefined };

function memberWith({ hasKeys, id, isIntact, position, promise }) {
  const disk = { saved: [], works: true, offset: position?.offset ?? 0 };
  const save = (state) => disk.works && disk.saved.push(state.promise) > 0;
  const own = new OwnState(
    { save, offset: () => disk.offset, hasKeys: () => hasKeys },
    { id, promise },
  );
  if (position !== ZERO) own.place(position);
  own.isIntact = isIntact;
  return { disk, own };
}

/** A master in seat 1. `events` has its effects and its answers. */
function masterWith(state, size = 3) {
  const { disk, own } = memberWith(state);
  const events = [];
  const rules = new TermRules({ name: 'g', seat: 1, size }, own, {
    beginTerm: () => events.push('begin'),
    endTerm: () => events.push('end'),
    fetch: (source) => events.push(`fetch ${source?.report.seat ?? 'none'}`),
    ping: () => (disk.offset += 14),
    makeId: () => 'abc',
  });
  const connect = (seat, report) => {
    const request = { name: 'g', size, seat, runId: 'a', accepted: 0, ...report };
    const link = {
      name: `host${seat}`,
      isAlive: true,
      isAsking: false,
      answer(answer) {
        link.isAsking = false;
        events.push(`${seat}: ${formatAnswer(answer)}`);
      },
      close: () => events.push(`${seat}: close`),
      ask(changes = {}) {
        link.isAsking = true;
        link.refusal = rules.join(link, Object.assign(request, changes));
        rules.step();
        return link;
      },
      accept: (term) => link.ask({ accepted: term, promise: term }),
    };
    return link.ask();
  };
  return { connect, disk, rules, own, news: () => events.splice(0) };
}

/** In term 6, with seat 2 admitted. */
function serving(size = 3) {
  const master = masterWith(INTACT, size);
  const second = master.connect(2, INTACT).accept(6);
  master.news();
  return { ...master, second };
}

describe('rule 2', () => {
  const cure = 'Each member needs a seat of its own, and a replaced server must stay off.';
  test.each([
    [{ name: 'other' }, 'The master is in group g of size 3, not other of size 3.'],
    [{ size: 2 }, 'The master is in group g of size 3, not g of size 2.'],
    [{ seat: 4 }, 'The group has no seat 4.'],
    [{ seat: 1 }, `Seat 1 is the master's own. ${cure}`],
    [{ seat: 2, runId: 'b' }, `Seat 2 is taken by host2. ${cure}`],
  ])('refuses %j', (change, refusal) => {
    const { connect, news } = serving();
    expect(connect(3, { ...INTACT, ...change }).refusal).toBe(refusal);
    expect(news()).toEqual([]);
  });

  test('a seat goes to the same process at once, and to another when it is silent', () => {
    const { connect, news } = serving();
    connect(2, INTACT).isAlive = false;
    connect(2, { ...INTACT, runId: 'b' });
    expect(news()).toEqual(['2: close', '2: ADMIT 6 100', '2: close', '2: ADMIT 6 100']);
  });
});

describe('rules 3 and 5', () => {
  test('two intact members begin a term above both promises, after the answer', () => {
    const { connect, disk, news, own } = masterWith(INTACT);
    const second = connect(2, { ...INTACT, promise: 8 });
    expect([news(), disk.saved]).toEqual([['2: OFFER 9'], [9]]);
    second.accept(9);
    expect([news(), own.position]).toEqual([['begin', '2: ADMIT 9 100'], at(9, 100)]);
  });

  test.each([
    ['the master', RESTARTED, INTACT],
    ['the other member', INTACT, RESTARTED],
  ])('all members must answer if %s has restarted', (_, own, other) => {
    const { connect, news } = masterWith(own);
    const second = connect(2, other);
    expect(news()).toEqual([]);
    const third = connect(3, RESTARTED);
    second.accept(6);
    expect(news()).toEqual(['2: OFFER 6', '3: OFFER 6']);
    third.accept(6);
    expect(news()).toEqual(['begin', '2: ADMIT 6 100', '3: ADMIT 6 100']);
  });

  test('an answer does not outlive its connection', () => {
    const { connect, rules, news } = masterWith(RESTARTED);
    const [second, third] = [connect(2, RESTARTED), connect(3, RESTARTED)];
    rules.leave(second.accept(6));
    third.accept(6);
    connect(2, { ...RESTARTED, promise: 6, accepted: 6 });
    expect(news()).toEqual(['2: OFFER 6', '3: OFFER 6', '3: OFFER 7', '2: OFFER 7']);
  });

  test('an acceptance from before a blank member joined does not vouch for it', () => {
    const { connect, news } = masterWith(INTACT);
    const second = connect(2, INTACT);
    connect(3, BLANK).accept(7);
    second.accept(6);
    expect(news()).toEqual(['2: OFFER 6', '3: OFFER 7', '2: OFFER 7']);
  });

  test('a term that cannot be saved is not offered', () => {
    const { connect, disk, rules, news } = masterWith(INTACT);
    disk.works = false;
    connect(2, INTACT);
    expect(news()).toEqual([]);
    disk.works = true;
    rules.step();
    expect(news()).toEqual(['2: OFFER 6']);
  });
});

describe('rule 4', () => {
  test('a later term is ahead of a greater offset, and the fetch ends before the offer', () => {
    const { connect, disk, rules, news, own } = masterWith(INTACT);
    connect(2, { ...INTACT, promise: 6, position: at(6, 90) });
    expect(news()).toEqual(['fetch 2']);
    const goal = own.fetch(at(6, 90));
    own.lose(true);
    disk.offset = 90;
    own.follow(goal, false);
    rules.step();
    expect(news()).toEqual(['fetch none']);
    rules.step();
    expect(news()).toEqual(['2: OFFER 7']);
  });

  test('a fetch stops when a member that is not ahead is enough', () => {
    const { connect, news } = masterWith(INTACT);
    connect(2, { ...INTACT, position: at(5, 200) });
    connect(3, INTACT);
    expect(news()).toEqual(['fetch 2', 'fetch none']);
  });
});

describe('rule 6', () => {
  test('an acknowledgment counts from the offset of admission on', () => {
    const { rules, second } = serving();
    rules.acknowledge(second, 99);
    expect(rules.confirmed).toBe(-1);
    rules.acknowledge(second, 100);
    expect(rules.confirmed).toBe(100);
  });

  test.each([{ promise: 7 }, { position: at(7, 0) }])('a member with %j ends the term', (later) => {
    const { connect, rules, news, second } = serving();
    connect(3, { ...RESTARTED, ...later });
    rules.acknowledge(second, 100);
    expect([news().slice(0, 2), rules.confirmed]).toEqual([['end', '2: close'], -1]);
  });

  test('a member takes the term, and is intact, only when it has reached that offset', () => {
    const { disk, own } = memberWith(RESTARTED);
    own.follow(own.admit(at(6, 150)), false);
    expect([disk.saved, own.position, own.isIntact]).toEqual([[6], at(5, 100), false]);
    disk.offset = 150;
    own.advance();
    expect([own.position, own.isIntact]).toEqual([at(6, 150), true]);
  });
});

describe('rule 7', () => {
  test('a blank member is admitted when the third member has acknowledged a later offset', () => {
    const { connect, rules, news, second } = serving();
    connect(3, BLANK);
    rules.acknowledge(second, 100);
    rules.step();
    expect(news()).toEqual([]);
    rules.acknowledge(second, 114);
    rules.step();
    expect(news()).toEqual(['3: ADMIT 6 114']);
  });

  test('the term ends if all other members are blank', () => {
    const { connect, news } = serving(2);
    connect(2, BLANK).accept(7);
    expect(news()).toEqual(['2: close', 'end', '2: OFFER 7', 'begin', '2: ADMIT 7 100']);
  });
});

test('rule 8: a member refuses an earlier term, position or snapshot', () => {
  const { own } = memberWith(INTACT);
  expect([own.accept(5), own.admit(at(4, 500)), own.admit(at(5, 99))]).toEqual([
    false,
    undefined,
    undefined,
  ]);
  const goal = own.admit(at(5, 150));
  expect([149, 150].map((offset) => own.takesSnapshot(goal, offset))).toEqual([false, true]);
});

describe('rule 9', () => {
  const NEW = { ...INTACT, knowsIds: true };

  test('an ID is made when all members have joined and know IDs, and the admitted one joins again', () => {
    const { connect, news, own } = masterWith(INTACT);
    connect(2, NEW).accept(6);
    connect(3, INTACT);
    expect([news().slice(2), own.id]).toEqual([['2: ADMIT 6 100', '3: ADMIT 6 100'], undefined]);
    connect(3, NEW);
    expect(news()).toEqual(['3: close', '2: close', '3: ADMIT 6 100 abc']);
    connect(2, INTACT);
    expect(news()).toEqual(['2: ADMIT 6 100']);
  });

  test('an intact master adopts the ID of one member', () => {
    const { connect, news } = masterWith(INTACT);
    connect(2, { ...NEW, id: 'a1' }).accept(6);
    expect(news().at(-1)).toBe('2: ADMIT 6 100 a1');
  });

  test('a stranger with a later term does not end the term', () => {
    const { connect, news } = masterWith({ ...INTACT, id: 'a1' });
    connect(2, NEW).accept(6);
    news();
    const { refusal } = connect(3, { ...NEW, id: 'b2', promise: 9, position: at(9, 1) });
    expect([refusal, news()]).toEqual([expect.stringContaining('its ID is a1, not b2'), []]);
  });

  test('a blank master fetches nothing until all have joined with one ID', () => {
    const { connect, news, own, rules } = masterWith(BLANK);
    connect(2, { ...NEW, id: 'b2' });
    connect(3, { ...NEW, id: 'a1' });
    expect([news(), own.id]).toEqual([[], undefined]);
    expect(explain(rules)).toContain('seat 2 has b2, and seat 3 has a1');
    connect(2, { ...NEW, id: 'a1' });
    expect([news(), own.id]).toEqual([['2: close', 'fetch 3'], 'a1']);
  });

  test('a member refuses the admission of another group', () => {
    expect(memberWith({ ...INTACT, id: 'a1' }).own.admit(at(6, 100), 'b2')).toBeUndefined();
  });
});

describe('states that need the operator', () => {
  test.each([
    ['an empty master', BLANK, { ...BLANK, hasKeys: true }, 'The master has no keys'],
    ['a member of unknown position', RESTARTED, UNKNOWN, 'Seat 3 has keys, but cannot tell'],
    ['a master of unknown position', UNKNOWN, RESTARTED, 'Seat 1 has keys, but cannot tell'],
  ])('%s begins nothing and replaces nothing', (_, own, third, reason) => {
    const { connect, rules, news } = masterWith(own);
    connect(2, BLANK);
    connect(3, third);
    expect(news()).toEqual([]);
    expect(explain(rules)).toContain(reason);
  });

  test('an unknown position counts as empty beside two intact members', () => {
    const { connect, news } = masterWith(UNKNOWN);
    connect(2, INTACT);
    expect(news()).toEqual([]);
    connect(3, INTACT);
    expect(news()).toEqual(['fetch 2']);
  });
});
