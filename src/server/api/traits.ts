/**
 * Traits: facts about a command that respd acts on and that Redis has no flag for. Unlike flags,
 * they do not appear in COMMAND INFO.
 *
 * A declaration lists them by name (`traits: ['Handshake']`), and the command table compiles them
 * to bits for `command.has(Trait.Handshake)`. A subcommand also has the traits of its container.
 */

export const Trait = {
  /** Runs immediately inside a transaction. */
  NeverQueued: 1 << 0,
  /** Runs or discards the open transaction. */
  EndsTransaction: 1 << 1,
  /** Allowed for a RESP2 client in subscriber mode. */
  WhileSubscribed: 1 << 2,
  /** Redis does not flag it `fast`, as it may free a large old value. Here that takes no time. */
  FastIfShort: 1 << 3,

  /** Runs the script whose source is argument 1. */
  RunsSource: 1 << 4,
  /** Runs the cached script whose SHA-1 is argument 1. */
  RunsCached: 1 << 5,
  /** Runs the function whose name is argument 1. */
  RunsFunction: 1 << 6,

  /** Can add heap objects without bound, though Redis does not flag it `denyoom`. */
  GrowsHeap: 1 << 7,
  /** Keeps a heap object for each argument. Goes with `denyoom` or GrowsHeap. */
  KeepsArguments: 1 << 8,

  /** Client libraries and other servers send it on their own. */
  Handshake: 1 << 9,
  /** After it, the connection no longer gets exactly one reply per request. */
  BreaksRequestReply: 1 << 10,
  /** Begins, changes or ends a session, which takes a persistent connection. */
  ChangesSession: 1 << 11,
  /** Uses its connection's state or replies in a later turn. A short-lived connection will do. */
  UsesConnection: 1 << 12,
  /** After it, the server may not serve further commands. */
  StopsServing: 1 << 13,
  /** Injected faults and recordings skip it. */
  TestControl: 1 << 14,

  /** Runs the open transaction, so the checks of its queued commands apply to it. */
  RunsTransaction: 1 << 15,
  /** Moves keys to another node, so it runs on a migrating slot whichever keys are there. */
  MovesKeys: 1 << 16,
  /** Its slot comes from a cursor instead of a key. */
  RoutedByCursor: 1 << 17,
  /** Fails whenever writes are refused for a disk error, so that monitoring notices. */
  HealthCheck: 1 << 18,
  /** respd's nodes send it to each other, so `emulate` never refuses it. */
  NodeProtocol: 1 << 19,
} as const;

export type TraitName = keyof typeof Trait;

/** Commands whose flags depend on the script that they run. */
export const RUNS_SCRIPT = Trait.RunsSource | Trait.RunsCached | Trait.RunsFunction;
export const NEEDS_PERSISTENT_CONNECTION = Trait.BreaksRequestReply | Trait.ChangesSession;
