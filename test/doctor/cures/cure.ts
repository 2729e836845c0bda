/** Runs a case: causes a problem, follows the cure that the doctor prints, and checks the deployment. */
import { expect, test } from 'vitest';
import type { Finding } from '../../../src/doctor/report.js';
import { onBoth, type Servers } from '../../scenarios/servers.js';
import { showReply, wordsOf } from '../../support/resp-client.js';
import type { Kind, TcpProcess } from '../../support/tcp-process.js';
import { pair, Scene } from './scene.js';

export interface Case {
  /** Severity and check, such as `warning no-ttls`. */
  readonly finding: string;
  readonly about: string;
  readonly only?: Kind;
  /** By default a master and a replica. Both have an AOF, and `lines`. */
  readonly deployment?: (scene: Scene) => Promise<void>;
  readonly lines?: readonly string[];
  /** What it returns is passed to `follow`. */
  cause?(scene: Scene): unknown;
  follow(cure: Cure, scene: Scene, caused): unknown;
}

type Values = Readonly<Record<string, string | number>>;

export class Cure {
  private constructor(
    private readonly scene: Scene,
    /** The findings of one check, and all others that are no notices. */
    readonly findings: readonly Finding[],
    readonly others: readonly Finding[],
  ) {}

  static async of(scene: Scene, wanted: string): Promise<Cure> {
    let all: Finding[] = [];
    const nameOf = ({ id, severity }: Finding) => `${severity} ${id}`;
    const look = async () => {
      all = (await scene.examine()).findings;
      return all.map(nameOf);
    };
    await expect.poll(look).toContain(wanted);
    const isOther = (one: Finding) =>
      nameOf(one) !== wanted && one.severity !== 'notice' && one.id !== 'slow-commands';
    const findings = all.filter((one) => nameOf(one) === wanted);
    return new Cure(scene, findings, all.filter(isOther));
  }

  /** Waits for the finding that this cure leads to. */
  next(wanted: string): Promise<Cure> {
    return Cure.of(this.scene, wanted);
  }

  get text(): string {
    return this.findings[0].cure;
  }

  /** For a step that is not a command. The case then does what these words say. */
  says(words: string): void {
    expect(this.text).toContain(words);
  }

  /** The printed command that starts with `start`, with its placeholders filled in. */
  command(start: string, values: Values = {}): string {
    const printed = this.text.split('`').filter((_, i) => i % 2 === 1);
    const command = printed.find((one) => one.startsWith(start));
    expect(command, `${start} in: ${this.text}`).toBeDefined();
    return command.replace(/[A-Z][A-Z:-]+/g, (word) => String(values[word] ?? word));
  }

  /** @param nodes by default those that have the finding @returns the last reply */
  async send(start: string, values?: Values, nodes = this.nodes()): Promise<string> {
    let reply = '';
    expect(nodes).not.toEqual([]);
    for (const node of nodes) {
      await node.text('PING');
      const answer = await node.client.send(...wordsOf(this.command(start, values)));
      reply = 'bytes' in answer ? String(answer.bytes) : showReply(answer);
      expect(answer.kind, reply).not.toBe('error');
    }
    return reply;
  }

  /** Runs a printed command line of `respd cli`. */
  run(start: string, values?: Values): Promise<string> {
    return this.scene.cli(this.command(`respd cli ${start}`, values).slice('respd cli '.length));
  }

  private nodes(): TcpProcess[] {
    const { nodes, sentinels } = this.scene;
    return [...nodes, ...sentinels].filter(({ port }) =>
      this.findings.some(({ node }) => node.endsWith(`:${port}`)),
    );
  }
}

export function followAll(cases: readonly Case[]): void {
  onBoth((servers) => followOn(servers, cases));
}

export function followOn(servers: Servers, cases: readonly Case[]): void {
  for (const one of cases.filter(({ only = servers.kind }) => only === servers.kind))
    test(`${one.finding}: ${one.about}`, async () => {
      const scene = new Scene(servers, one.lines ?? []);
      await (one.deployment ?? pair)(scene);
      await scene.begin();
      const caused = await one.cause?.(scene);
      await one.follow(await Cure.of(scene, one.finding), scene, caused);
      await expectCured(scene, one.finding.split(' ')[1]);
    });
}

async function expectCured(scene: Scene, id: string): Promise<void> {
  const problems = async () => {
    // On a loaded machine, any command can be slow.
    const ignored = id === 'slow-commands' ? [] : ['--ignore', 'slow-commands'];
    const { findings, skipped } = await scene.examine(...ignored);
    return [...findings.filter((one) => one.id === id || one.severity !== 'notice'), ...skipped];
  };
  await expect.poll(problems, { timeout: 90_000 }).toEqual([]);
  await scene.worker.expectProgress();
  await scene.whilePaused(async () => {
    await scene.expectLinked();
    expect(await scene.worker.lostJobs()).toEqual([]);
  });
}
