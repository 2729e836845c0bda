/**
 * Defaults and validation of the global settings, the per-master options and the SENTINEL DEBUG
 * periods. The keys are the user-facing names.
 */

/** In ms, in the order in which SENTINEL DEBUG lists them. */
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

/** Global settings, in config file order. */
export const DEFAULT_SETTINGS = {
  'deny-scripts-reconfig': true,
  'resolve-hostnames': false,
  'announce-hostnames': false,
  'announce-ip': '',
  'announce-port': 0,
  'sentinel-user': '',
  'sentinel-pass': '',
  'sentinel-pass-file': '',
};
export type Settings = typeof DEFAULT_SETTINGS;

/** Per-master options, in config file order. */
export const DEFAULT_OPTIONS = {
  'down-after-milliseconds': DEFAULT_PERIODS['default-down-after'],
  'failover-timeout': DEFAULT_PERIODS['default-failover-timeout'],
  'parallel-syncs': 1,
  'notification-script': '',
  'client-reconfig-script': '',
  'auth-pass': '',
  'auth-pass-file': '',
  'auth-user': '',
  'master-reboot-down-after-period': 0,
};
export type GroupOptions = typeof DEFAULT_OPTIONS & { quorum: number };

export type Value = string | number | boolean;

export const MAX_PORT = 65535;
/** Old Redis names and Valkey names of directives. */
export const ALIASES: ReadonlyMap<string, string> = new Map([
  ['known-slave', 'known-replica'],
  ['primary-reboot-down-after-period', 'master-reboot-down-after-period'],
]);
/** Error messages for a script that is missing or not executable. */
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

/** @param like any value of the setting, for its type @returns undefined if `text` is invalid */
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

/** Parses an unsigned integer of up to 15 digits, which leaves headroom for exact increments. */
export function parseCount(text: string | undefined): number | undefined {
  return /^\d{1,15}$/.test(text ?? '') ? Number(text) : undefined;
}

/** Rejects control characters, which could inject lines into INFO or the server log. */
export function isPrintable(text: string): boolean {
  return /^[ -~\x80-\xff]*$/.test(text);
}

/** Whether `text` could be an IP address or a host name. */
export function isHost(text: string): boolean {
  return /^[\w.:%-]{1,255}$/.test(text);
}

export function isSentinelId(text: string): boolean {
  return /^[!-+\--~]{40}$/.test(text);
}
