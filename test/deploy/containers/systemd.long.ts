/** Follows production.md, operations.md and synchronous-groups.md as printed, on Debian machines with real systemd (see site.ts). */
import { beforeAll, describe, expect, test } from 'vitest';
import { blocksOf } from '../../docs/machine.js';
import { ROOT } from '../../package/packed.js';
import { checkout, RELEASES } from '../../releases/releases.js';
import { Opened } from '../../support/opened.js';
import { programInPath } from '../../support/programs.js';
import { debianSystem, lacksForDebian, run } from './debian.js';
import { type BootedMachine, SITE_REQUIREMENTS, Site } from './site.js';

const BLOCKS = blocksOf('production', 'operations', 'synchronous-groups');
const block = (name: string) => BLOCKS.get(name)!;
const exportsOf = (name: string) =>
  `${block(name)
    .match(/^export .*/gm)!
    .join('\n')}\n`;
const INSTALL_PACKAGE = block('install').split('\n').slice(0, 2).join('\n');
const REQUIREMENTS = [programInPath('systemd-nspawn'), ...SITE_REQUIREMENTS];
const DAY_SECONDS = 86_400;
/** The releases that production.md names. */
const DOWNGRADES = RELEASES.filter(({ version }) => ['0.9.0', '0.8.0'].includes(version));
const WRITES = [
  ...[
    'SET string a PXAT 9000000000000',
    'HSET hash a 1',
    'HPEXPIREAT hash 9000000000000 FIELDS 1 a',
  ],
  ...['XADD stream 1-1 a 1', 'XGROUP CREATE stream g 0', "XREADGROUP GROUP g c STREAMS stream '>'"],
  ...["JSON.SET json $ '[0,10,[1]]'", "JSON.CLEAR json '$[1]'", "JSON.DEL json '$[2][-2]'"],
  ...['TS.ADD series 1 2', 'BF.ADD filter a', 'FT.CREATE index SCHEMA a NUMERIC'],
];
const READS = [
  ...['PEXPIRETIME string', 'HPEXPIRETIME hash FIELDS 1 a', 'XPENDING stream g', 'JSON.GET json'],
  ...['TS.GET series', 'BF.EXISTS filter a', 'FT._LIST'],
];

const opened = new Opened();

/** Runs a block of the manual, with the machine's own address. */
function follow(machine: BootedMachine, name: string, edit = (text: string) => text): string {
  return machine.run(edit(block(name)).replace('address=10.0.0.1', `address=${machine.address}`));
}

function info(machine: BootedMachine, field: string): string {
  return machine.run(`respd cli INFO everything | sed -n 's/^${field}://p'`);
}

/** A certificate for 90 days, of which some are over. */
function issueCertificate(machine: BootedMachine, daysLeft: number): void {
  machine.run(`faketime -f -${90 - daysLeft}d openssl req -x509 -CA ca.crt -CAkey ca.key -days 90 \
    -subj /CN=server -newkey rsa:2048 -nodes -keyout server.key -out server.crt \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:${machine.address},IP:127.0.0.1`);
}

function useTls(machine: BootedMachine, daysLeft: number): void {
  issueCertificate(machine, daysLeft);
  follow(machine, 'use TLS');
  machine.profile += block('connect with TLS');
}

async function expectReplication(master: BootedMachine, replica: BootedMachine): Promise<void> {
  const count = master.run('respd cli -e INCR writes');
  await expect.poll(() => replica.run('respd cli GET writes')).toBe(count);
}

describe.skipIf(lacksForDebian(...REQUIREMENTS))('under systemd', () => {
  const path = debianSystem(
    'systemd',
    'systemd-sysv',
    'dbus',
    'redis-server',
    'openssl',
    'faketime',
  );

  /** Packs a project into a folder of the system. The machines are offline, so it also fills npm's cache. */
  function provide(project: string, folder: string): void {
    const script = `mkdir -p "$1" && cd "$0" && npm pack --pack-destination "$1" &&
      npm install --global --prefix "$2" --cache "$3" "$1"/respd-*.tgz`;
    run('sh', '-c', script, project, path('root', folder), path('scratch'), path('root/root/.npm'));
  }

  async function bootMachines(count: number): Promise<BootedMachine[]> {
    const site = opened.keep(await Site.open(path('root')));
    const machines: BootedMachine[] = [];
    for (let host = 1; host <= count; host++) machines.push(await site.addMachine(host));
    for (const machine of machines)
      machine.profile = `export npm_config_offline=true\n${exportsOf('configure')}`;
    return machines;
  }

  /** A master, its replica, and any further machines with only the package. */
  async function deploy(count = 2): Promise<BootedMachine[]> {
    const machines = await bootMachines(count);
    for (const machine of machines) follow(machine, 'install');
    for (const machine of machines.slice(0, 2)) follow(machine, 'configure');
    follow(machines[1], 'replicate');
    return machines;
  }

  beforeAll(() => {
    provide(ROOT, 'root');
    const script = `systemctl disable redis-server; cd /root
      openssl req -x509 -days 1000 -subj /CN=CA -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt`;
    run('chroot', path('root'), 'sh', '-ec', script);
  });

  test('respd replaces Redis, Redis takes over again, and each stays after a reboot', async () => {
    const [machine] = await bootMachines(1);
    machine.profile += 'unset REDISCLI_AUTH\n';
    machine.run(`systemctl enable --now redis-server\n${INSTALL_PACKAGE}`);
    const version = info(machine, 'redis_version');
    follow(machine, 'install the drop-in');
    for (const [i, step] of ['replace', 'go back', 'replace', 'go back'].entries()) {
      expect(machine.run('respd cli INCR switches')).toBe(String(i + 1));
      expect(machine.run('respd cli CONFIG REWRITE')).toBe('OK');
      follow(machine, step);
      await machine.reboot();
      expect(machine.run('systemctl is-active respd redis-server')).toBe(
        step === 'replace' ? 'active\ninactive' : 'inactive\nactive',
      );
      expect(info(machine, 'redis_version')).toBe(step === 'replace' ? '8.8.0' : version);
    }
  });

  test('a replica keeps its data while Redis restarts empty, takes over, and hands back', async () => {
    const [redis, respd] = await bootMachines(2);
    const lines = `'bind *' 'save ""' "requirepass $REDISCLI_AUTH" "masterauth $REDISCLI_AUTH"`;
    redis.run(`printf '%s\\n' ${lines} >> /etc/redis/redis.conf`);
    redis.run('systemctl start redis-server; redis-cli SET a first');
    for (const name of ['install', 'configure', 'follow Redis']) follow(respd, name);
    redis.run('systemctl restart redis-server');
    await expect.poll(() => respd.run('journalctl -u respd')).toContain('before-sync keeps');
    expect(respd.run('respd-check-rdb /var/lib/respd/dump.rdb.before-sync')).toContain(
      '1 keys read',
    );

    redis.run('redis-cli SET a second');
    await expect.poll(() => respd.run('respd cli GET a')).toBe('second');
    await expect.poll(() => redis.run('redis-cli INFO replication')).toContain('state=online');
    expect(follow(respd, 'take over from Redis')).toMatch(/^master$/m);
    await respd.reboot();
    respd.run('respd cli SET a third');
    await expect.poll(() => redis.run('redis-cli GET a')).toBe('third');

    await expect.poll(() => respd.run('respd cli INFO replication')).toContain('state=online');
    expect(follow(respd, 'hand back to Redis')).toMatch(/^slave$/m);
    redis.run('redis-cli SET a fourth; redis-cli SAVE; systemctl restart redis-server');
    await respd.reboot();
    await expect.poll(() => respd.run('respd cli GET a')).toBe('fourth');
    expect(redis.run('redis-cli ROLE')).toMatch(/^master/);
  });

  test('with TLS, a renewal ends the warning, and backups and failovers still work', async () => {
    const [one, two] = await deploy();
    for (const machine of [one, two]) useTls(machine, 10);
    await expectReplication(one, two);
    expect(one.run('respd --version')).toBe(one.run('command respd --version'));
    expect(one.run('respd doctor || echo status $?')).toMatch(/\[certificate\].*status 1$/s);

    const connections = () => one.run("respd cli CLIENT LIST TYPE replica | cut -d ' ' -f 1");
    const before = connections();
    for (const machine of [one, two]) {
      issueCertificate(machine, 90);
      expect(follow(machine, 'renew')).toMatch(/^OK/);
      const secondsLeft = Number(info(machine, 'tls_server_cert_expires_in_seconds'));
      expect(secondsLeft).toBeGreaterThan(89 * DAY_SECONDS);
    }
    expect(connections()).toBe(before);
    expect(one.run('respd doctor')).toMatch(/^OK: .* 2 nodes checked/);

    expect(follow(one, 'back up')).toContain('RDB looks OK');
    expect(follow(one, 'fail over')).toMatch(/^slave$/m);
    for (const machine of [one, two]) await machine.reboot();
    await expectReplication(two, one);
  });

  test.each(['plain', 'TLS'])('Sentinels replace a master that is down: %s', async (kind) => {
    const machines = await deploy(3);
    const [one, two, three] = machines;
    let lines = '';
    if (kind === 'TLS') {
      for (const machine of machines) useTls(machine, 90);
      lines = /<<EOF\n(.*)EOF/s.exec(block('use TLS'))![1].replace('6379', '26379');
    }
    three.run('systemctl disable --now respd');
    for (const machine of machines) {
      machine.profile += /^sentinel_password=.*\n/m.exec(block('add a Sentinel'))![0];
      follow(machine, 'add a Sentinel', (text) => text.replace('<<EOF\n', `$&${lines}`));
    }
    const doctor = () => three.run(`${block('check the Sentinels').trim()} || true`);
    await expect.poll(doctor).toMatch(/^OK: .* 5 nodes checked/);
    expect(one.run('respd doctor')).toMatch(/^OK/);
    if (kind === 'TLS') {
      issueCertificate(three, 80);
      three.run(block('renew').split('\n')[0]);
      const served = () => three.run('openssl s_client -connect 127.0.0.1:26379');
      await expect.poll(served).toContain(three.run('cat server.crt'));
    }

    await three.reboot();
    await one.shutDown();
    await expect.poll(() => info(two, 'role')).toBe('master');
    await one.boot();
    await expect.poll(() => info(one, 'master_link_status')).toBe('up');
    await expectReplication(two, one);
    await expect.poll(doctor).toMatch(/^OK: .* 5 nodes checked/);
  });

  test('a group forms from one line, and lives through restarts and a reboot of all', async () => {
    const machines = await bootMachines(3);
    const send = (machine: BootedMachine, command: string) =>
      machine.run(`respd cli -e -p 7379 ${command}`);
    const isComplete = () => machines.every((each) => info(each, 'group_in_service') === '1');
    for (const machine of machines) for (const name of ['install', 'join']) follow(machine, name);
    await expect.poll(isComplete).toBe(true);
    const doctor = () => machines[0].run('respd doctor || true');
    await expect.poll(doctor).toMatch(/^OK.* survives one lost machine, and a power cut/);
    expect(machines[0].run('stat -c %a /etc/respd/respd.conf')).toBe('640');
    for (const [i, machine] of machines.entries()) {
      follow(machine, 'restart a member');
      expect(send(machine, 'INCR writes')).toBe(`${i + 1}`);
    }
    // The last one stops without a majority, and the first one starts without one.
    for (const machine of machines) await machine.shutDown();
    for (const machine of machines) await machine.boot();
    await expect.poll(isComplete).toBe(true);
    for (const machine of machines) expect(send(machine, 'GET writes')).toBe('3');
  });

  describe.each(DOWNGRADES)('a downgrade to $version', ({ commit, version }) => {
    const release = checkout(commit);
    beforeAll(() => provide(release(), version));

    test('keeps the data and the replication', async () => {
      const [one, two] = await deploy();
      const send = (machine: BootedMachine, lines: string[]) =>
        machine.run(lines.map((line) => `respd cli -e ${line}`).join('\n'));
      send(one, WRITES);
      await expectReplication(one, two);
      const data = send(one, READS);
      const downgrade = (machine: BootedMachine) => {
        machine.run(INSTALL_PACKAGE.replace(/\S+\.tgz/, `/${version}/*.tgz`));
        follow(machine, 'upgrade');
        expect(machine.run('journalctl -u respd | grep just.started | tail -n 1')).toContain(
          `respd ${version} `,
        );
        // A full sync would hide what the release has made of the files.
        expect(info(machine === one ? two : one, 'sync_full')).toBe(machine === one ? '0' : '1');
      };
      downgrade(two);
      await expectReplication(one, two);
      expect(follow(one, 'fail over')).toMatch(/^slave$/m);
      downgrade(one);
      await expectReplication(two, one);
      for (const machine of [one, two]) expect(send(machine, READS)).toBe(data);
    });
  });
});
