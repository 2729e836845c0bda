/** Builds the MasterLink from the server's components. */
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Persistence } from '../../persistence/persistence.js';
import type { Call } from '../../server/api/call.js';
import type { Log } from '../../server/api/log.js';
import type { FailoverState } from '../../server/api/replication/failover.js';
import type { MasterAddress } from '../../server/api/replication/replication.js';
import type { Clients } from '../../server/clients/clients.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { Config } from '../../server/config/config.js';
import { bytesFromText } from '../../server/config/config-text.js';
import { masterPassword } from '../../server/config/types/group.js';
import type { Dial } from '../../server/network/dial.js';
import type { StreamApplier } from './apply.js';
import type { DataGuard } from './data-guard.js';
import type { GroupStep, ReplicaFacts } from './handshake.js';
import { MasterLink } from './link.js';
import { Takeover } from './receive-load.js';

/** The server components that the link needs. */
export interface LinkParts {
  readonly call: Call;
  readonly clients: Clients;
  readonly clock: ServerClock;
  readonly config: Config;
  readonly guard: DataGuard;
  readonly keyspace: Keyspace;
  readonly log: Log;
  readonly persistence: Persistence;
  /** Defined for a member of a synchronous group. */
  member(): { beginHandshake(): GroupStep; synced(isFull: boolean): void } | undefined;
  /** This server's entry in `synchronous-members`. */
  listedAddress(): MasterAddress | undefined;
  readonly dial: Dial;
  random(): number;
  randomHex(bytes: number): string;
  /** The client port to announce. @param isTls prefer the TLS port, if there is one */
  listeningPort(isTls: boolean): number;
}

/**
 * @param dropReplicas disconnects sub-replicas when the data set is replaced
 * @param onRead counts bytes received during a full sync
 * @param failover decides whether PSYNC carries FAILOVER, and receives the result
 */
export function makeLink(
  parts: LinkParts,
  applier: StreamApplier,
  dropReplicas: () => void,
  onRead: (bytes: number) => void,
  onFullSync: () => void,
  failover: { readonly state: FailoverState; answered(isAccepted: boolean): void },
): MasterLink {
  const { clock, config, dial, guard, log, persistence } = parts;
  const takeover = new Takeover({
    ...parts,
    onReplacing() {
      applier.divergence.hasData = false;
      applier.losePosition(true);
      dropReplicas();
    },
  });
  return new MasterLink({
    clock,
    config,
    dial,
    log,
    commands: applier,
    // That server log explains a full disk.
    fullSync: {
      config,
      disk: persistence.rdbLoading.disk,
      log: persistence.rdbLoading.log,
      takeover,
      now: () => clock.now(),
    },
    facts: () => ({
      ...factsOf(parts, applier),
      isFailover: failover.state === 'failover-in-progress',
      group: parts.member()?.beginHandshake(),
    }),
    isHeld: () => guard.isSaving,
    onSynced(isFull) {
      guard.synced(isFull);
      parts.member()?.synced(isFull);
    },
    onAnswer: (isAccepted) => failover.answered(isAccepted),
    makeId: () => parts.randomHex(20),
    onRead,
    onFullSync,
    random: () => parts.random(),
  });
}

function factsOf(
  { config, guard, listedAddress, listeningPort }: LinkParts,
  { position }: StreamApplier,
): Omit<ReplicaFacts, 'isFailover'> {
  const { masteruser, 'tls-replication': isTls } = config.values;
  const listed = listedAddress();
  return {
    user: bytesFromText(masteruser),
    password: bytesFromText(masterPassword(config.values)),
    port: config.values['replica-announce-port'] || (listed?.port ?? listeningPort(isTls)),
    address: config.values['replica-announce-ip'] || (listed?.host ?? ''),
    position,
    guard,
  };
}
