import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DIRECTIVE_NAMES, DirectiveError } from '../../src/sentinel/directives.js';
import { A, B, C, MY_ID, masterInfo, OTHER_ID, Rig, replicaInfo, watching } from './rig.js';

test('a dead master is replaced by the replica with the highest offset, using renamed commands', () => {
  const rig = watching('rename-command m config hidden', `announce-ip ${C}`, 'announce-port 7');
  rig.servers.delete(A);
  rig.pass(4000);
  expect(rig.count('+sdown')).toBe(0);
  rig.pass(2200);
  expect(rig.lines).toContain(`+switch-master m ${A} 1 ${C} 1`);
  expect(rig.sent).toEqual(
    expect.arrayContaining([
      'hidden REWRITE',
      `PUBLISH __sentinel__:hello ${C},7,${MY_ID},1,m,${C},1,1`,
    ]),
  );
});

test.each([
  [1000, 1500],
  [30_000, 15_000],
])(
  'with down-after-milliseconds %i, a coordinated failover gives the replica %i ms to catch up',
  (downAfterMs, pauseMs) => {
    const rig = watching(`down-after-milliseconds m ${downAfterMs}`);
    rig.state.admin.failover(rig.group, 'coordinated');
    rig.pass(2 * pauseMs - 100);
    expect(rig.sent).toContain(`FAILOVER TO ${C} 1 TIMEOUT ${pauseMs}`);
    expect(rig.count('-failover-abort')).toBe(0);
    rig.pass(500);
    expect(rig.count('-failover-abort-slave-timeout')).toBe(1);
  },
);

test('a coordinated failover never selects a server that is already a master', () => {
  const rig = watching();
  rig.servers.set(B, masterInfo()).set(C, masterInfo());
  rig.state.admin.failover(rig.group, 'coordinated');
  rig.pass(500);
  expect([rig.count('-failover-abort-no-good-slave'), rig.count('+promoted')]).toEqual([1, 0]);
});

test.each([
  ['coordinated', A],
  ['automatic', B],
])('a replica that restarts empty after its selection is not announced: %s', (cause, master) => {
  const rig = watching();
  rig.servers.set(B, replicaInfo(A, 'slave_repl_offset:8'));
  const answer = rig.answer.bind(rig);
  rig.answer = (ip, words) =>
    ip === C && words[0] === 'INFO' && rig.count('+selected-slave') > 0
      ? `${masterInfo()}run_id:new\r\n`
      : answer(ip, words);
  if (cause === 'automatic') rig.servers.delete(A);
  else rig.state.admin.failover(rig.group, 'coordinated');
  rig.pass(8000);
  expect(rig.count(`+selected-slave slave ${C}`)).toBe(1);
  expect(rig.group.currentMaster.address.host).toBe(master);
});

test('tls-verify-hostnames loads only with the value that respd follows', () => {
  expect(new Rig('tls-verify-hostnames no', `monitor m ${A} 1 1`).group.name).toBe('m');
  expect(() => new Rig('tls-verify-hostnames yes')).toThrow('only the CA');
});

test('a misconfigured replica is fixed after failover-timeout, and a failover is retried after twice that', () => {
  const rig = watching(`known-sentinel m 127.0.0.9 1 ${OTHER_ID}`);
  rig.servers.set(B, replicaInfo(C));
  rig.pass(60_000);
  expect(rig.count('+fix-slave-config')).toBe(0);
  rig.pass(21_000);
  expect(rig.count('+fix-slave-config')).toBe(1);
  rig.servers.delete(A);
  rig.pass(124_000);
  expect(rig.count('+try-failover')).toBe(1);
  expect(rig.lines).toContain('1 of 2 Sentinels of m answer, and a leader needs 2 votes.');
  rig.pass(3000);
  expect(rig.count('+try-failover')).toBe(2);
});

test('a hostname that no longer resolves blocks neither a failover, a restart nor a config update by hello', () => {
  const rig = new Rig('resolve-hostnames yes', 'announce-hostnames yes', 'monitor m one 1 1');
  rig.names.set('one', A).set('two', B);
  rig.servers.set(A, masterInfo('two')).set(B, replicaInfo('one'));
  rig.pass(2000);
  rig.names.clear();
  rig.servers.delete(A);
  rig.pass(32_000);
  expect(rig.lines).toContain('+switch-master m one 1 two 1');

  const restarted = new Rig(...rig.file);
  restarted.state.hellos.hear(`${C},1,${OTHER_ID},5,m,three,1,5`);
  restarted.pass(100);
  expect(restarted.file).toEqual(
    expect.arrayContaining(['monitor m three 1 1', 'config-epoch m 5']),
  );
});

test.each([
  [['monotonic', 'uptime', 'date'], 'This process was stalled', true],
  [['uptime', 'date'], 'This machine was suspended', true],
  [['date'], 'The system clock was changed', false],
])(
  'a jump of the clocks %s logs "%s", and enters TILT unless only the date moved',
  (clocks, line, isTilt) => {
    const rig = watching();
    for (const clock of clocks) rig.clocks[clock] += 60_000;
    rig.pass(4000);
    expect([rig.count(line), rig.state.view.tilt.isOn]).toEqual([1, isTilt]);
    rig.pass(2000);
    expect([rig.count('+sdown'), rig.state.view.tilt.isOn]).toEqual([0, false]);
  },
);

test('an instance that is down for an hour is reported as +gone, and can be pruned', () => {
  const rig = watching(`known-sentinel m 127.0.0.9 1 ${OTHER_ID}`);
  rig.servers.set(A, masterInfo(C)).delete(B);
  rig.pass(3_500_000, 1000);
  expect(rig.state.admin.prune(rig.group, 3_600_000)).toEqual([]);
  rig.pass(200_000, 1000);
  expect(rig.count('+gone')).toBe(2);
  expect(rig.state.admin.prune(rig.group, 3_600_000)).toHaveLength(2);
  expect(rig.file.filter((line) => line.startsWith('known'))).toEqual([`known-replica m ${C} 1`]);
});

test('a vote is granted only after it is saved', () => {
  const rig = watching();
  const leaders: string[] = [];
  for (const canSave of [false, true]) {
    rig.canSave = canSave;
    rig.state.votes.answer({ host: A, port: 1 }, { leader: OTHER_ID, epoch: 1 }, ({ leader }) =>
      leaders.push(leader),
    );
    rig.pass(100);
  }
  expect(leaders).toEqual(['*', OTHER_ID]);
});

test('a new password is used at once, and the lockout before it does not count as downtime', () => {
  const rig = watching();
  rig.requiredPassword = 'rotated';
  rig.pass(100);
  while (!rig.group.master.instanceLink.isLockedOut) rig.pass(100);
  rig.pass(4900);
  rig.state.admin.set(rig.group, ['auth-pass', 'rotated']);
  rig.pass(100);
  expect(rig.group.servers.map(({ isReachable }) => isReachable)).toEqual([true, true, true]);
  rig.pass(10_000);
  expect(rig.count('+sdown master')).toBe(0);
});

test('a new password aborts a failover that the lockout started, and does not delay a real one', () => {
  const rig = watching();
  rig.requiredPassword = 'rotated';
  // The election stays open while the Sentinel can't save its own vote.
  rig.canSave = false;
  while (rig.group.failover === undefined) rig.pass(100);
  rig.state.admin.set(rig.group, ['auth-pass', 'rotated']);
  rig.canSave = true;
  rig.state.view.save();
  rig.pass(10_000);
  expect(rig.count('-failover-abort-credentials-changed')).toBe(1);
  expect(rig.sent.filter((line) => /^(SLAVEOF|CLIENT KILL)/.test(line))).toEqual([]);
  rig.servers.delete(A);
  rig.pass(7000);
  expect(rig.count('+switch-master')).toBe(1);
});

test('setting the password again and again does not hide a dead master', () => {
  const rig = watching();
  rig.servers.delete(A);
  for (let second = 0; second < 8; second++) {
    rig.state.admin.set(rig.group, ['auth-pass', 'same']);
    rig.pass(1000);
  }
  expect(rig.count('+switch-master')).toBe(1);
});

test('a value with a line break is refused', () => {
  const { group, state } = watching();
  expect(() => state.admin.set(group, ['auth-pass', 'x\nport 1'])).toThrow();
  expect(group.options['auth-pass']).toBe('');
});

const word = fc.oneof(
  fc.constantFrom(
    'm',
    A,
    B,
    '0',
    '1',
    '7',
    '-1',
    '9'.repeat(15),
    '9'.repeat(20),
    'yes',
    OTHER_ID,
    '__proto__',
  ),
  fc.string(),
);

test('the config file stays parsable after arbitrary hello messages and replies', async () => {
  const hello = fc.tuple(
    ...[B, '1', OTHER_ID, '3', 'm', C, '1', '2'].map((right) =>
      fc.oneof({ weight: 4, arbitrary: fc.constant(right) }, word),
    ),
  );
  const answer = fc.oneof(
    word,
    word.map((host) => masterInfo(host)),
    word.map((host) => replicaInfo(host)),
    fc.array(word),
    word.map((text) => new Error(text)),
    fc.constant(null),
  );
  const property = fc.property(
    fc.array(hello),
    fc.iterator(answer, { minLength: Number.POSITIVE_INFINITY }),
    (hellos, answers) => {
      const rig = watching();
      rig.answer = () => answers.next().value;
      for (const fields of hellos) {
        rig.state.hellos.hear(fields.join());
        rig.pass(3000, 500);
      }
      expect(new Rig(...rig.file).file).toEqual(rig.file);
    },
  );
  await fc.assert(property, { seed: 26, numRuns: 150 });
});

test('any Sentinel directive is accepted, or rejected with its position', async () => {
  const property = fc.property(
    fc.constantFrom(...DIRECTIVE_NAMES),
    fc.array(word, { maxLength: 3 }),
    (name, words) => {
      try {
        new Rig(`monitor m ${A} 1 1`, [name, 'm', ...words].join(' '));
        return true;
      } catch (error) {
        return error instanceof DirectiveError && error.index === 1;
      }
    },
  );
  await fc.assert(property, { seed: 26, numRuns: 1000 });
});
