/** Runs the commands and probes of a group's Compose file and Kubernetes manifest, in namespaces (see lan.ts). */
import { chownSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { Writer } from '../docs/writer.js';
import { RELAY } from '../partitions/routes.js';
import { Opened } from '../support/opened.js';
import { programInPath } from '../support/programs.js';
import { lacks } from '../support/requirements.js';
import { type Container, deployFile, Image, ROOT_NAMESPACES } from './image.js';
import { Lan, succeedsIn } from './lan.js';

const PASSWORD = 'a-password';
const POLL = { interval: 300 };
const opened = new Opened();

/** What a file says about its members. */
interface Platform {
  readonly names: readonly string[];
  /** The name and port that applications use. */
  readonly service: { readonly host: string; readonly port: number };
  readonly secretPath: string;
  readonly command: readonly string[];
  readonly user?: number;
  isReady(member: Member): Promise<boolean>;
}

function compose(): Platform {
  const { services } = parse(deployFile('compose.group.yaml'), { merge: true });
  const { command, healthcheck, networks, ports, secrets } = services['member-1'];
  const check = healthcheck.test.replaceAll('$$', '$');
  return {
    names: Object.keys(services),
    service: { host: networks.default.aliases[0], port: Number(ports[0].split(':').at(-1)) },
    secretPath: `/run/secrets/${secrets[0]}`,
    command: ['entrypoint.sh', ...command.split(' ')],
    isReady: ({ container, image }) => succeedsIn(image, container, check),
  };
}

function kubernetes() {
  const documents = parseAllDocuments(deployFile('kubernetes.group.yaml'));
  const [service, headless, , set] = documents.map((document) => document.toJS());
  const { containers, securityContext } = set.spec.template.spec;
  const [{ args, livenessProbe, ports, readinessProbe, volumeMounts }] = containers;
  const { runAsGroup, runAsUser } = securityContext;
  const portOf = (wanted: string) => ports.find(({ name }) => name === wanted).containerPort;
  const probe = ({ address, lan }: Member, { httpGet }) =>
    lan.httpStatus(`http://${address}:${portOf(httpGet.port)}${httpGet.path}`);
  const asUser = `setpriv --reuid ${runAsUser} --regid ${runAsGroup} --clear-groups --no-new-privs`;
  return {
    names: [0, 1, 2].map((ordinal) => `${set.metadata.name}-${ordinal}.${headless.metadata.name}`),
    service: { host: service.metadata.name, port: portOf(service.spec.ports[0].targetPort) },
    secretPath: `${volumeMounts.find(({ name }) => name === 'password').mountPath}/password`,
    command: [...asUser.split(' '), 'entrypoint.sh', ...args],
    user: runAsUser,
    isReady: async (member: Member) => (await probe(member, readinessProbe)) === 200,
    /** The statuses of the liveness and the readiness probe. */
    probes: (member: Member) =>
      Promise.all([probe(member, livenessProbe), probe(member, readinessProbe)]),
  };
}

class Member {
  readonly image = new Image(opened);
  address: string | undefined;
  container: Container;

  constructor(
    readonly lan: Lan,
    readonly name: string,
  ) {}
}

class Group {
  readonly members: Member[];
  private lastHost = 0;

  private constructor(
    private readonly platform: Platform,
    private readonly lan: Lan,
  ) {
    this.members = platform.names.map((name) => new Member(lan, name));
    const { user = 0 } = platform;
    for (const { image } of this.members) chownSync(image.data, user, user);
  }

  static async open(platform: Platform, password = PASSWORD): Promise<Group> {
    const lan = await Lan.open(opened, { path: platform.secretPath, value: password });
    return new Group(platform, lan);
  }

  /** Each start has a new address, to which the member's name leads only after `publish`. */
  async start(member: Member, ...options: string[]): Promise<void> {
    member.address = this.nextAddress();
    const command = [...this.platform.command, ...options];
    member.container = await this.lan.start(member.image, member.address, command);
  }

  publish(): void {
    const { host } = this.platform.service;
    const started = this.members.filter(({ address }) => address !== undefined);
    this.lan.publish(started.map(({ address, name }) => `${address} ${name} ${host}`));
  }

  async startAll(): Promise<void> {
    for (const member of this.members) await this.start(member);
    this.publish();
    await this.ready(...this.members);
  }

  async ready(...members: Member[]): Promise<void> {
    for (const member of members)
      await expect.poll(() => this.platform.isReady(member), POLL).toBe(true);
  }

  /** A client in a container of its own, which dials the name for applications. */
  async connect(password = PASSWORD): Promise<Redis> {
    const path = join(opened.folder(), 's');
    const route = JSON.stringify([{ path, ...this.platform.service }]);
    const relay = await this.lan.start(new Image(opened), this.nextAddress(), [
      'node',
      RELAY,
      route,
    ]);
    await relay.logs('ready');
    const redis = new Redis({ path, password, maxRetriesPerRequest: null }).on('error', () => {});
    opened.keep({ close: () => redis.disconnect() });
    return redis;
  }

  private nextAddress(): string {
    return `10.0.0.${++this.lastHost}`;
  }
}

describe.skipIf(lacks(ROOT_NAMESPACES, programInPath('curl')))('a group in containers', () => {
  describe.each([
    ['Compose', compose()],
    ['Kubernetes', kubernetes()],
  ])('of %s', (_, platform) => {
    test('starts before its names resolve, and loses nothing while every address changes', async () => {
      expect(platform.service).toEqual({ host: 'respd', port: 6379 });
      const group = await Group.open(platform);
      const [first, second, third] = group.members;
      for (const member of [third, first, second]) {
        await group.start(member);
        await member.container.logs('Ready to accept');
        expect(await platform.isReady(member)).toBe(false);
        group.publish();
      }
      await group.ready(...group.members);
      await expect((await group.connect('')).get('a')).rejects.toThrow('NOAUTH');

      const writer = opened.keep(new Writer(await group.connect()));
      for (const member of group.members.toReversed()) {
        await writer.progress();
        expect(await member.container.stop()).toBe(0);
        await group.start(member);
        await member.container.logs('Ready to accept');
        group.publish();
        await group.ready(member);
      }
      for (const { container } of group.members) await container.close();
      await group.startAll();
      await writer.expectAllKept();
    });

    test('does not start with an empty password', async () => {
      const group = await Group.open(platform, '');
      await group.start(group.members[0]);
      await group.members[0].container.logs('as requirepass-file: it is empty');
    });
  });

  test('is live but not ready while a pod loads, or has no majority', async () => {
    const platform = kubernetes();
    const group = await Group.open(platform);
    const [first, second, third] = group.members;
    await group.startAll();
    const redis = await group.connect();
    await Promise.all(Array.from({ length: 10_000 }, (_, i) => redis.set(`${i}`, i)));

    await third.container.stop();
    await group.start(third, '--key-load-delay', '100000');
    group.publish();
    await expect.poll(() => platform.probes(third), POLL).toEqual([200, 503]);

    await second.container.close();
    await expect.poll(() => platform.probes(first), POLL).toEqual([200, 503]);
    await group.start(second);
    group.publish();
    await group.ready(first, second);
    expect(await redis.dbsize()).toBe(10_000);
    expect(await platform.probes(third)).toEqual([200, 503]);
  });
});
