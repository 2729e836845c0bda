/** Hosts and ports as they are written in addresses and URLs. */

/** Puts an IPv6 address in brackets. The pattern of `isIPv6` would take milliseconds to compile. */
export function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}

export function addressText(host = '', port: number | string = 0): string {
  return `${bracketed(host)}:${port}`;
}
