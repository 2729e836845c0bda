/** Builds the Dockerfile with Buildah, on a stand-in for its base image, and runs the result in a chroot. */
import { chownSync, mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { ROOT } from '../../package/packed.js';
import { makeCertificates } from '../../support/certificates.js';
import { Opened } from '../../support/opened.js';
import { programInPath } from '../../support/programs.js';
import { BASE_IMAGE, debianSystem, lacksForDebian, run } from './debian.js';

const CHROOT = '--isolation=chroot';
/** Leaves SETUID, SETGID and DAC_OVERRIDE. Unlike Docker, Buildah adds nothing to `--cap-drop=ALL`. */
const FEW_CAPABILITIES = [
  '--cap-drop=CAP_AUDIT_WRITE,CAP_CHOWN,CAP_FOWNER,CAP_FSETID,CAP_KILL,CAP_MKNOD',
  '--cap-drop=CAP_NET_BIND_SERVICE,CAP_NET_RAW,CAP_SETFCAP,CAP_SETPCAP,CAP_SYS_CHROOT',
];
/** Buildah keeps caches and locks in these folders, wherever its storage is. */
const PRIVATE_FOLDERS = 'for path in /run /var/lib /var/cache; do mount -t tmpfs none $path; done';
/** Runs the server. Meanwhile the image's own client counts the start, and shuts the server down. */
const COUNT_START = `(
  until [ "$(redis-cli PING)" = PONG ]; do [ -e /proc/$$ ] || exit; sleep 0.1; done
  redis-cli INCR starts && redis-cli SHUTDOWN
) & exec "$@" >&2`;

const opened = new Opened();

describe.skipIf(lacksForDebian(programInPath('buildah')))('the built image', () => {
  const path = debianSystem();
  let entrypoint: string[];

  /** Without `--net`, the command has this machine's network, which the build needs for npm. */
  function buildah(args: string[], ...namespaces: string[]): string {
    const unshare = ['unshare', '--mount', ...namespaces, 'sh', '-ec'];
    const setup = `${PRIVATE_FOLDERS}; ${namespaces.length > 0 ? 'ip link set lo up;' : ''} exec "$@"`;
    const storage = ['--root', path('storage'), '--runroot', path('run'), '--storage-driver=vfs'];
    const command = ['env', `TMPDIR=${path()}`, 'buildah', ...storage, ...args];
    return run(...unshare, setup, 'sh', ...command).trim();
  }

  /** @returns how many times a server has started on the volume, and who owns its RDB file */
  function start(volume: string, options: string[], ...args: string[]): [string, number] {
    const container = [CHROOT, '--volume', `${volume}:/data`, ...options, 'container'];
    const command = ['sh', '-c', COUNT_START, 'sh', ...entrypoint, '--appendonly', 'yes', ...args];
    const namespaces = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
    const starts = buildah(['run', ...container, '--', ...command], ...namespaces);
    return [starts, statSync(join(volume, 'dump.rdb')).uid];
  }

  /** A volume as the official image leaves it: its files are private to uid 999. */
  function officialVolume(): string {
    const volume = join(opened.folder(), 'data');
    mkdirSync(volume);
    chownSync(volume, 999, 999);
    expect(start(volume, ['--user=999:999'])).toEqual(['1', 999]);
    return volume;
  }

  beforeAll(() => {
    run('chroot', path('root'), '/usr/sbin/useradd', '--uid=1000', '--create-home', 'node');
    const base = buildah(['from', 'scratch']);
    buildah(['add', base, path('root'), '/']);
    buildah(['config', '--env=PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', base]);
    buildah(['commit', '--rm', base, BASE_IMAGE]);
    buildah(['build', CHROOT, '--pull-never', '--format=docker', '--tag=respd', ROOT]);
    buildah(['from', '--pull-never', '--name=container', 'respd']);
    // Otherwise Buildah mounts a volume of its own there, instead of the given one.
    buildah(['config', '--volume=/data-', 'container']);
    entrypoint = JSON.parse(buildah(['inspect', 'container'])).Docker.config.Entrypoint;
  });

  test("keeps its data in root's new volume, as the user node", () => {
    const volume = opened.folder();
    expect(start(volume, [])).toEqual(['1', 1000]);
    expect(start(volume, FEW_CAPABILITIES)).toEqual(['2', 1000]);
  });

  test('takes over a volume of the official image', () => {
    expect(start(officialVolume(), [])).toEqual(['2', 1000]);
  });

  test('runs as the owner of such a volume if it may not change owners', () => {
    const status = ['container', '--', 'grep', 'CapBnd', '/proc/self/status'];
    expect(buildah(['run', CHROOT, ...FEW_CAPABILITIES, ...status])).toMatch(/\s0+c2$/);
    expect(start(officialVolume(), FEW_CAPABILITIES)).toEqual(['2', 999]);
  });

  test("reads a TLS key of the official image's user with RESPD_USER=999", async () => {
    const { dir, remove } = await makeCertificates();
    opened.keep({ close: remove });
    run('chown', '-R', '999:999', dir);
    const volume = officialVolume();
    const mount = ['--volume', `${dir}:/tls:ro`];
    const files = '--tls-cert-file /tls/server.crt --tls-key-file /tls/server.key';
    const tls = `--tls-port 6380 --tls-auth-clients no ${files}`.split(' ');
    expect(() => start(volume, mount, ...tls)).toThrow(/permission denied/i);
    expect(start(volume, [...mount, '--env=RESPD_USER=999'], ...tls)).toEqual(['2', 999]);
  });
});
