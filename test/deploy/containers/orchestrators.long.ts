/**
 * Gives a group's files to Docker Compose, and to Kubernetes' control plane in a private network. No
 * container runs, so the test reports the pods' readiness in place of a kubelet.
 */
import { execFile, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { blocksOf } from '../../docs/machine.js';
import { ROOT } from '../../package/packed.js';
import { Network, PRIVATE_NETWORK } from '../../partitions/network.js';
import { Opened } from '../../support/opened.js';
import { lacks, type Requirement } from '../../support/requirements.js';
import { run } from './debian.js';

const { DOCKER_COMPOSE = '', ETCD = '', KUBE_APISERVER = '' } = process.env;
const API_ADDRESS = '10.0.0.1';
const TOKEN = 'of-this-test';
const PODS = ['respd-0', 'respd-1', 'respd-2'];
const POLL = { interval: 500, timeout: 180_000 };
const opened = new Opened();

function named(variable: string): Requirement {
  const isMet = existsSync(process.env[variable] ?? '');
  return { isMet, isOptional: true, needs: `${variable}: see docs/test-suite.md` };
}

/** @returns a function that runs shell commands in the checkout, with a kubectl for this control plane */
async function startControlPlane(): Promise<(script: string) => Promise<string>> {
  const dir = opened.folder();
  const network = opened.keep(await Network.open());
  network.addAddresses([{ ip: API_ADDRESS }]);
  const [nsenter, ...enter] = network.enter;
  const KUBECONFIG = join(dir, 'kubeconfig');
  const env = { HOME: dir, KUBECONFIG, PATH: `${dirname(KUBE_APISERVER)}:${process.env.PATH}` };
  const start = (...command: string[]) => {
    const child = spawn(nsenter, [...enter, ...command], { cwd: dir, env, stdio: 'ignore' });
    const exited = once(child, 'exit');
    opened.keep({ close: () => child.kill('SIGKILL') && exited });
  };
  const shell = async (script: string) => {
    const args = [...enter, 'sh', '-ec', script];
    return (await promisify(execFile)(nsenter, args, { cwd: ROOT, env })).stdout.trim();
  };

  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  writeFileSync(join(dir, 'key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
  writeFileSync(join(dir, 'tokens'), `${TOKEN},admin,1,system:masters\n`);
  const cluster = {
    server: `https://${API_ADDRESS}:6443`,
    'certificate-authority': 'apiserver.crt',
  };
  const config = {
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'test', user: { token: TOKEN } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  };
  writeFileSync(KUBECONFIG, JSON.stringify(config));
  start(ETCD);
  start(
    KUBE_APISERVER,
    ...['--etcd-servers=http://127.0.0.1:2379', `--advertise-address=${API_ADDRESS}`],
    ...['--cert-dir=.', '--token-auth-file=tokens', '--service-cluster-ip-range=10.1.0.0/24'],
    ...['--service-account-key-file=key', '--service-account-signing-key-file=key'],
    '--service-account-issuer=test',
  );
  await expect.poll(() => shell('kubectl get --raw /readyz'), POLL).toBe('ok');
  start(
    'kube-controller-manager',
    ...[`--kubeconfig=${KUBECONFIG}`, '--leader-elect=false', '--secure-port=0'],
    '--controllers=statefulset,disruption,serviceaccount',
  );
  await expect.poll(() => shell('kubectl get serviceaccount -o name'), POLL).toContain('default');
  return shell;
}

describe.skipIf(lacks(named('DOCKER_COMPOSE')))('Docker Compose', () => {
  test('gives each member the same command and secret, and its own volume', () => {
    const file = join(ROOT, 'deploy/compose.group.yaml');
    const { secrets, services } = JSON.parse(
      run(DOCKER_COMPOSE, '-f', file, 'config', '--format=json'),
    );
    expect(secrets.password.environment).toBe('RESPD_PASSWORD');
    const names = Object.keys(services);
    expect(names).toHaveLength(3);
    for (const name of names) {
      expect(services[name].command.slice(0, 4)).toEqual(['--synchronous-members', ...names]);
      expect(services[name]).toMatchObject({
        command: services[names[0]].command,
        networks: { default: { aliases: ['respd'] } },
        secrets: [{ source: 'password' }],
        volumes: [{ source: name, target: '/data' }],
      });
    }
  });
});

const NETWORK = { ...PRIVATE_NETWORK, isOptional: true };

describe.skipIf(lacks(named('ETCD'), named('KUBE_APISERVER'), NETWORK))('Kubernetes', () => {
  test('creates all pods at once, and updates or evicts only one at a time', async () => {
    const shell = await startControlPlane();
    const get = (what: string, path: string) =>
      shell(`kubectl get ${what} -o 'jsonpath={${path}}'`);
    const uids = async () => (await get('pods', '.items[*].metadata.uid')).split(' ');
    const report = (pod: string, ready: 'True' | 'False') => {
      const conditions = [{ type: 'Ready', status: ready }];
      const patch = JSON.stringify({ status: { phase: 'Running', conditions } });
      return shell(`kubectl patch pod ${pod} --subresource=status -p '${patch}'`);
    };
    const evict = (name: string) => {
      const eviction = JSON.stringify({
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name },
      });
      const path = `/api/v1/namespaces/default/pods/${name}/eviction?dryRun=All`;
      return shell(`echo '${eviction}' | kubectl create --raw '${path}' -f -`);
    };

    await shell('kubectl label namespace default pod-security.kubernetes.io/enforce=restricted');
    await shell(blocksOf('containers').get('apply the manifest'));
    expect(await get('secret respd', '.data.password')).toHaveLength(64);
    await expect.poll(() => get('pods', '.items[*].metadata.name'), POLL).toBe(PODS.join(' '));
    expect(await get('pod respd-0', '.spec.subdomain')).toBe('respd-members');
    expect(await get('service respd-members', '.spec.publishNotReadyAddresses')).toBe('true');

    for (const pod of PODS) await report(pod, 'True');
    await expect.poll(() => get('pdb respd', '.status.disruptionsAllowed'), POLL).toBe('1');
    expect(await evict('respd-0')).toContain('Success');

    const old = await uids();
    const kept = async () => (await uids()).map((uid) => old.includes(uid));
    await shell('kubectl rollout restart statefulset respd');
    await expect.poll(kept, POLL).toEqual([true, true, false]);
    await report('respd-2', 'False');
    await expect.poll(() => get('pdb respd', '.status.disruptionsAllowed'), POLL).toBe('0');
    await expect(evict('respd-0')).rejects.toThrow('disruption budget');
    expect(await kept()).toEqual([true, true, false]);
    await report('respd-2', 'True');
    await expect.poll(kept, POLL).toEqual([true, false, false]);
  });
});
