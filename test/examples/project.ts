/** A user's project in a temporary folder, with the packed package and one set of versions. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';
import { PORT_GUARD, PUBLISHED_BEFORE, pack, tarballIn } from '../package/packed.js';
import { catchWarnings, expectNoWarnings } from '../package/warnings.js';
import { spawnSync } from '../support/run-sync.js';

const COMMAND_TIMEOUT_MS = 400_000;
const scratch = mkdtempSync(join(tmpdir(), 'respd-examples-'));

beforeAll(() => pack(scratch));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

export type Versions = 'pinned' | 'newest';

const toolsOf = (versions: Versions) => join(scratch, versions, 'tools');
const NODE_PACKAGE = `node-linux-${process.arch}`;

export function installNode(versions: Versions): void {
  const tools = new Project(versions, 'tools');
  const version = versions === 'pinned' ? '26' : 'latest';
  tools.run('npm', 'install', '--prefix', '.', `${NODE_PACKAGE}@${version}`);
  console.log(`Node.js ${tools.run('node', '--version')}`);
}

export function installPython(versions: Versions): void {
  const tools = new Project(versions, 'tools');
  if (versions === 'pinned') {
    // Debian's Python finds Debian's packages, whatever Python comes first in PATH.
    tools.run('sh', '-c', 'mkdir -p python/bin && ln -s /usr/bin/python3 python/bin');
  } else {
    const prefix = join(tools.folder, 'python');
    const packages = ['python', 'flask', 'pytest', 'redis-py'];
    tools.run('micromamba', 'create', '-q', '-y', '-p', prefix, '-c', 'conda-forge', ...packages);
  }
  const report = `import platform; from importlib.metadata import version
print("Python", platform.python_version(), *(f"{p}@{version(p)}" for p in ["flask", "pytest", "redis"]))`;
  console.log(tools.run('python3', '-c', report));
}

export class Project {
  readonly folder: string;
  private readonly env: NodeJS.ProcessEnv;

  constructor(
    private readonly versions: Versions,
    name: string,
  ) {
    this.folder = join(scratch, versions, name);
    mkdirSync(this.folder, { recursive: true });
    const programs = [`node_modules/${NODE_PACKAGE}/bin`, 'python/bin'];
    // The variables of the outer npm and vitest would configure the inner ones.
    const isInherited = (key: string) => !/^(VITEST|NODE_ENV$|npm_config_local_prefix$)/.test(key);
    this.env = {
      ...Object.fromEntries(Object.entries(process.env).filter(([key]) => isInherited(key))),
      PATH: [...programs.map((path) => join(toolsOf(versions), path)), process.env.PATH].join(
        delimiter,
      ),
      NO_COLOR: '1',
      ...(versions === 'pinned' && { npm_config_before: PUBLISHED_BEFORE }),
    };
  }

  read(name: string): string {
    return readFileSync(join(this.folder, name), 'utf8');
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text);
  }

  /** Installs the tarball as examples/README.md says, and the other dependencies in these versions. */
  install(keeps: string[] = []): void {
    rmSync(join(this.folder, '.npmrc'), { force: true });
    if (this.versions === 'newest') {
      const manifest = JSON.parse(this.read('package.json'));
      for (const ranges of [manifest.dependencies, manifest.devDependencies])
        for (const name in ranges) if (!['respd', ...keeps].includes(name)) ranges[name] = 'latest';
      this.write('package.json', JSON.stringify(manifest));
    }
    this.run('npm', 'install', '--save-dev', tarballIn(scratch));
    const { dependencies, devDependencies } = JSON.parse(this.read('package.json'));
    const versionOf = (name) => JSON.parse(this.read(`node_modules/${name}/package.json`)).version;
    const names = Object.keys({ ...dependencies, ...devDependencies });
    console.log(names.map((name) => `${name}@${versionOf(name)}`).join(' '));
  }

  /** Runs a command that must succeed, without a warning of Node.js. @returns its standard output, then its standard error */
  run(...command: string[]): string {
    const { status, stdout, stderr } = spawnSync(
      'env',
      [PORT_GUARD, catchWarnings(this.folder), ...command],
      {
        cwd: this.folder,
        env: this.env,
        encoding: 'utf8',
        timeout: COMMAND_TIMEOUT_MS,
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    expect(status, `${command.join(' ')}\n${stdout}${stderr}`).toBe(0);
    expectNoWarnings(this.folder);
    return stdout + stderr;
  }

  /** Starts `npm run dev`, and presses Ctrl-C after the test. @returns a reader of its output */
  startDev(...variables: string[]): () => string {
    const child = spawn(
      'env',
      [PORT_GUARD, catchWarnings(this.folder), ...variables, 'npm', 'run', 'dev'],
      {
        cwd: this.folder,
        env: this.env,
        detached: true,
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (data) => (output += data));
    const closed = once(child, 'close');
    onTestFinished(async () => {
      if (child.exitCode === null) process.kill(-child.pid!, 'SIGINT');
      await closed;
      expectNoWarnings(this.folder);
    });
    return () => output;
  }
}
