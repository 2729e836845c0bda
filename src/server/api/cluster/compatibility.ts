/** `cluster-compatibility-sample-ratio`: counts the commands that a Redis Cluster would reject. */

export interface ClusterCompatibilityApi {
  readonly isOn: boolean;
  readonly incompatibleCount: number;
  /** Counts the running command, if it is sampled and has not been counted yet. */
  noteIncompatible(): void;
}
