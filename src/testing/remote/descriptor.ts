/**
 * What controls/controlled-server.ts is told to start, and how it describes the result. Processes find the
 * description in their environment. The files of this folder load no server code.
 */
import type {
  CreateClusterOptions,
  CreateSentinelsOptions,
} from '../../library/deployments/types.js';
import { type Variables, variablesOf } from '../../library/environment.js';
import type { RespdServer } from '../../library/server-types.js';

export const CONTROL_HOST = '127.0.0.1';
export const DESCRIPTOR_VARIABLE = 'RESPD_TEST_SERVER';
/** Above the 25 seconds that Sidekiq gives its jobs, and as long as Kubernetes waits. */
export const DRAIN_MS = 30_000;

const NO_SETUP = `No respd setup has run for this test. Add one to the runner's configuration:
  vitest:    globalSetup: 'respd/vitest'
  Jest:      globalSetup: 'respd/jest'
  node:test: node --import respd/node-test --test
Or start any runner with: respd run -- COMMAND
If this is a global setup, load the application inside its function, so that it connects after respd's setup.`;

export interface Plan {
  readonly kind: 'server' | 'cluster' | 'group' | 'sentinels';
  readonly options: CreateClusterOptions & CreateSentinelsOptions;
  /** Whether the servers have the RESPD command on their own ports too. */
  readonly hasCommand?: boolean;
  /** Whether it is the server of a shared folder. False for a private one, as with `--private`. */
  readonly isShared?: boolean;
  /** When the initial data runs. The default is `once` for a server that saves, and otherwise `always`. */
  readonly dataFileRuns?: 'always' | 'once' | undefined;
}

export type ServerAddresses = Pick<RespdServer, 'url' | 'port' | 'tlsPort' | 'httpPort' | 'caFile'>;

/** For a deployment, the addresses are those of its first master. A group has an address of its own. */
export interface Descriptor extends ServerAddresses {
  /** The URL of the web UI, or ''. */
  readonly webUrl: string;
  /** The option of that name, if it was given. */
  readonly clock?: string | undefined;
  readonly controlPort: number;
  readonly secret: string;
  readonly nodes?: readonly (ServerAddresses & Record<'groupUrl' | 'host' | 'name', string>)[];
  /** The nodes of a cluster or group, or the Sentinels. */
  readonly addresses?: { host: string; port: number }[];
  /** Set for Sentinels, and for a group. */
  readonly masterName?: string;
  readonly isGroup?: true;
}

/** A controlled server in any thread or process, as its owner or one of its users sees it. */
export interface Hosted {
  readonly descriptor: Descriptor;
  close(): Promise<void>;
}

/** What `respd run` needs besides. */
export interface RunServer extends Hosted {
  /** The number of connections accepted so far. */
  connections(): Promise<number>;
  /** Waits up to DRAIN_MS for all clients to leave, unless another user holds the server. */
  drain(): Promise<void>;
  /** Whether `drain` would return at once. */
  isDrained(): Promise<boolean>;
}

export function controlUrl({ controlPort, secret }: Descriptor): string {
  return `redis://default:${secret}@${CONTROL_HOST}:${controlPort}`;
}

/** Returns all variables of a process that uses the described server. */
export function testVariables(descriptor: Descriptor): Variables {
  const { addresses, caFile, masterName, url } = descriptor;
  const list = addresses?.map(({ host, port }) => `${host}:${port}`).join(',');
  return {
    ...variablesOf(url),
    ...(list && !masterName && { REDIS_CLUSTER_NODES: list }),
    ...(masterName && { REDIS_SENTINELS: list, REDIS_SENTINEL_NAME: masterName }),
    RESPD_CA_FILE: caFile || undefined,
    RESPD_CONTROL_URL: controlUrl(descriptor),
    [DESCRIPTOR_VARIABLE]: JSON.stringify(descriptor),
  };
}

/** The TCP ports on which the server, or the nodes of the deployment, serve clients. */
export function clientPorts(descriptor: Descriptor): number[] {
  const { nodes = [] } = descriptor;
  const ports = [descriptor, ...nodes].flatMap(({ port, tlsPort }) => [port, tlsPort]);
  const ofGroup = nodes.map(({ groupUrl }) => Number(groupUrl.split(':').at(-1)));
  return [...new Set([...ports, ...ofGroup])].filter((port) => port !== 0);
}

/** @returns undefined if no setup has run */
export function descriptorOfSetup(): Descriptor | undefined {
  const json = process.env[DESCRIPTOR_VARIABLE];
  return json === undefined ? undefined : JSON.parse(json);
}

/** @throws Error if no setup has run */
export function currentDescriptor(): Descriptor {
  const descriptor = descriptorOfSetup();
  if (descriptor === undefined) throw new Error(NO_SETUP);
  return descriptor;
}
