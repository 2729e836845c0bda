/**
 * The loading interface for commands: whether the dataset is loading, and reloading it from disk.
 */
export interface LoadingApi {
  /** Whether the dataset is being loaded. */
  readonly isActive: boolean;
  /**
   * Loads the RDB file named by `dir` and `dbfilename`. Errors go to the server log.
   * @param replaces whether keys in the file replace existing ones
   * @param mayWait whether other clients may be served meanwhile; otherwise the load is synchronous
   * @returns whether the file exists and is valid; a promise if the load is asynchronous
   */
  reloadRdb(replaces: boolean, mayWait: boolean): boolean | Promise<boolean>;
  /** Writes the AOF buffer to its file, before a reload. */
  flushAof(): void;
  /**
   * Loads the AOF.
   * @param mayWait as for `reloadRdb`
   * @returns whether it is valid (an empty AOF is); a promise if the load is asynchronous
   */
  reloadAof(mayWait: boolean): boolean | Promise<boolean>;
}
