/** `cluster-compatibility-sample-ratio`: counts the commands that a Redis Cluster would reject. */

export interface ClusterCompatibilityApi {
  readonly isOn: boolean;
  readonly incompatibleCount: number;
  /** Called when a script starts. @param mayChangeSlot whether each of its commands may use another slot */
  beginScript(mayChangeSlot: boolean): void;
  /** Counts the running command, if it is sampled and has not been counted yet. */
  noteIncompatible(): void;
}
