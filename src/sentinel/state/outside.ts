/**
 * What surrounds the state of a Sentinel. The state itself has no sockets, clock, disk or randomness: a simulation
 * hands in its own. No callback is called before the function that takes it has returned.
 *
 * All texts in the state have one character per byte.
 */
export type Answer = string | number | null | Error | Answer[];
export type LogLevel = 'verbose' | 'notice' | 'warning';

export interface Connection {
  /** The address of this end; '' while it is not connected. */
  readonly localIp: string;
  send(words: readonly string[], onAnswer: (answer: Answer) => void): void;
  /** Nothing is told after this. */
  close(): void;
}

export interface ConnectionEvents {
  onOpen(): void;
  /** What comes unasked. */
  onMessage(message: Answer): void;
  onClose(): void;
}

export interface Outside {
  /** The port that other Sentinels are to use, and what they are sent if there is no `sentinel-pass`. */
  readonly port: number;
  readonly password: string;
  monotonicMs(): number;
  unixMs(): number;
  /** As the monotonic clock, but it goes on while the machine sleeps. */
  uptimeMs(): number;
  /** In [0, 1). */
  random(): number;
  /** Begins to connect. @returns undefined: not even that is possible */
  connect(ip: string, port: number, events: ConnectionEvents): Connection | undefined;
  /** @param done undefined: the name has no address */
  resolve(name: string, done: (ip: string | undefined) => void): void;
  /** Has the state on the disk, as it is now or later. */
  save(done: (isSaved: boolean) => void): void;
  publish(channel: string, message: string): void;
  log(level: LogLevel, text: string): void;
  isExecutable(path: string): boolean;
  runScript(argv: readonly string[]): void;
  /** SENTINEL SIMULATE-FAILURE */
  crash(): void;
}
