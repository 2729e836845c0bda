/**
 * Assembles a Debian system with the Node.js of the Dockerfile, from the Debian mirror and the npm
 * registry that this machine is configured to use.
 */
import {
  copyFileSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { ROOT } from '../../package/packed.js';
import { programInPath } from '../../support/programs.js';
import { lacks, type Requirement } from '../../support/requirements.js';
import { execFileSync, spawnSync } from '../../support/run-sync.js';
import { ROOT_NAMESPACES } from '../image.js';

const COMMAND_TIMEOUT_MS = 540_000;
const FIND_MIRROR = `. /etc/os-release && [ $ID = debian ] &&
  apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' "Release: $VERSION_CODENAME"`;
const [, SUITE, MIRROR] =
  /^(\w+) (http\S+)/m.exec(spawnSync('sh', ['-c', FIND_MIRROR], { encoding: 'utf8' }).stdout) ?? [];

export const [, BASE_IMAGE, NODE_VERSION] = /^FROM (node:(\d+)\S*)$/m.exec(
  readFileSync(join(ROOT, 'Dockerfile'), 'utf8'),
)!;

/** Like `lacks`, for what this file needs too. The tests are skipped even if CI is set. */
export function lacksForDebian(...requirements: Requirement[]): boolean {
  const mirror = { isMet: MIRROR !== undefined, needs: "Debian, with a mirror in apt's sources" };
  const all = [ROOT_NAMESPACES, mirror, programInPath('debootstrap'), ...requirements];
  return lacks(...all.map((requirement) => ({ ...requirement, isOptional: true })));
}

/** @returns the command's standard output */
export function run(...[program, ...args]: string[]): string {
  const options = { encoding: 'utf8', stdio: 'pipe', timeout: COMMAND_TIMEOUT_MS } as const;
  return execFileSync(program, args, options);
}

/** Gives the current suite a temporary folder, in which `root` is the system. */
export function debianSystem(...packages: string[]): (...path: string[]) => string {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'respd-debian-'));
    const root = join(folder, 'root');
    const include = `--include=${['libatomic1', ...packages]}`;
    // The namespaces end whatever debootstrap has mounted or started.
    const debootstrap = ['debootstrap', '--variant=minbase', include, SUITE, root, MIRROR];
    run('unshare', '--mount', '--pid', '--fork', '--kill-child', ...debootstrap);
    installNode(root);
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return (...path) => join(folder, ...path);
}

function installNode(root: string): void {
  const prefix = join(root, 'usr/local');
  const node = `node-linux-${process.arch}@${NODE_VERSION}`;
  run('npm', 'install', '--global', '--prefix', prefix, node, 'npm@11');
  // npm finds its global folder from the real path of Node.js.
  renameSync(realpathSync(join(prefix, 'bin/node')), join(prefix, 'bin/node'));
  const settings = [`registry=${run('npm', 'config', 'get', 'registry').trim()}`];
  const authorities = run('npm', 'config', 'get', 'cafile')
    .trim()
    .replace(/^null$/, '');
  if (authorities !== '') {
    copyFileSync(authorities, join(root, 'etc/npm-ca.crt'));
    settings.push('cafile=/etc/npm-ca.crt');
  }
  writeFileSync(join(root, 'root/.npmrc'), `${settings.join('\n')}\n`);
}
