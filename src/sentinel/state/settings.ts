/** What an operator can set: for the Sentinel, for each master, and for tests. All by the names that users know. */

/** In ms; in the order of SENTINEL DEBUG. */
export const DEFAULT_PERIODS = {
  'info-period': 10_000,
  'ping-period': 1000,
  'ask-period': 1000,
  'publish-period': 2000,
  'default-down-after': 30_000,
  'default-failover-timeout': 180_000,
  'tilt-trigger': 2000,
  'tilt-period': 30_000,
  'slave-reconf-timeout': 10_000,
  'min-link-reconnect-period': 15_000,
  'election-timeout': 10_000,
  'script-max-runtime': 60_000,
  'script-retry-delay': 30_000,
};
export type Periods = typeof DEFAULT_PERIODS;

/** In the order of the file. */
export const DEFAULT_SETTINGS = {
  'deny-scripts-reconfig': true,
  'resolve-hostnames': false,
  'announce-hostnames': false,
  'announce-ip': '',
  'announce-port': 0,
  'sentinel-user': '',
  'sentinel-pass': '',
};
export type Settings = typeof DEFAULT_SETTINGS;

/** Likewise. */
export const DEFAULT_OPTIONS = {
  'down-after-milliseconds': DEFAULT_PERIODS['default-down-after'],
  'failover-timeout': DEFAULT_PERIODS['default-failover-timeout'],
  'parallel-syncs': 1,
  'notification-script': '',
  'client-reconfig-script': '',
  'auth-pass': '',
  'auth-user': '',
  'master-reboot-down-after-period': 0,
};
export type GroupOptions = typeof DEFAULT_OPTIONS & { quorum: number };

export type Value = string | number | boolean;

export const MAX_PORT = 65535;
/** Of Redis's other names, and Valkey's. */
export const ALIASES: ReadonlyMap<string, string> = new Map([
  ['known-slave', 'known-replica'],
  ['primary-reboot-down-after-period', 'master-reboot-down-after-period'],
]);
/** What is said of a script that can't be run. */
export const NO_SCRIPT: Readonly<Record<string, string>> = {
  'notification-script': 'Notification script seems non existing or non executable',
  'client-reconfig-script': 'Client reconfiguration script seems non existing or non executable',
};

export function settingName(word: string): string {
  const name = word.toLowerCase();
  return ALIASES.get(name) ?? name;
}

/** Whether `name` is one of these settings. */
export function isIn<Values extends object>(
  values: Values,
  name: string,
): name is keyof Values & string {
  return Object.hasOwn(values, name);
}

/** @param like a value of the same setting @returns undefined: it can't have this one */
export function parseValue(name: string, like: Value, text: string): Value | undefined {
  if (typeof like === 'boolean') return /^(yes|no)$/i.test(text) ? text.length === 3 : undefined;
  if (name === 'announce-ip') return text === '' || isHost(text) ? text : undefined;
  if (typeof like === 'string') return isPrintable(text) ? text : undefined;
  const value = parseCount(text);
  if (value === undefined || name === 'master-reboot-down-after-period') return value;
  return (name === 'announce-port' ? value <= MAX_PORT : value > 0) ? value : undefined;
}

export function showValue(value: Value): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  return String(value);
}

/** @returns undefined: no number, or one so great that counting on from it would soon be inexact */
export function parseCount(text: string | undefined): number | undefined {
  return /^\d{1,15}$/.test(text ?? '') ? Number(text) : undefined;
}

/** Without control characters, by which a text could make lines of its own in INFO or the log. */
export function isPrintable(text: string): boolean {
  return /^[ -~\x80-\xff]*$/.test(text);
}

/** Whether it may be an IP address or a host's name. */
export function isHost(text: string): boolean {
  return /^[\w.:%-]{1,255}$/.test(text);
}

export function isSentinelId(text: string): boolean {
  return /^[!-+\--~]{40}$/.test(text);
}
