/**
 * The interface between the Sentinel state machine and its environment: sockets, clocks, disk and
 * randomness. The simulation supplies its own implementation. Callbacks are never called
 * synchronously. All strings in the state machine are Latin-1, one character per byte.
 */
export type Answer = string | number | null | Error | Answer[];
export type LogLevel = 'verbose' | 'notice' | 'warning';

export interface Connection {
  /** The local IP, or '' until connected. */
  readonly localIp: string;
  send(words: readonly string[], onAnswer: (answer: Answer) => void): void;
  /** No callbacks are called after this. */
  close(): void;
}

export interface ConnectionEvents {
  onOpen(): void;
  /** A pub/sub message, or anything else that is not the reply to a command. */
  onMessage(message: Answer): void;
  onClose(): void;
}

export interface Outside {
  /** The port to announce, and the password for other Sentinels if `sentinel-pass` is not set. */
  readonly port: number;
  readonly password: string;
  monotonicMs(): number;
  unixMs(): number;
  /** Like the monotonic clock, but it keeps running while the machine is suspended. */
  uptimeMs(): number;
  /** In [0, 1). */
  random(): number;
  /** Starts connecting. @returns undefined if the attempt fails immediately */
  connect(ip: string, port: number, events: ConnectionEvents): Connection | undefined;
  /** @param done receives undefined if the name does not resolve */
  resolve(name: string, done: (ip: string | undefined) => void): void;
  /** Saves the current state, or a later one, to the config file. */
  save(done: (isSaved: boolean) => void): void;
  publish(channel: string, message: string): void;
  log(level: LogLevel, text: string): void;
  isExecutable(path: string): boolean;
  runScript(argv: readonly string[]): void;
  /** SENTINEL SIMULATE-FAILURE */
  crash(): void;
}
