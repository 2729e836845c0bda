/** Formats numbers, sizes, durations and JSON for display. */

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

export function bytes(bytes: number) {
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 ? value : value.toFixed(value < 10 ? 2 : 1)} ${UNITS[unit]}`;
}

export function count(n: number) {
  if (n >= 1e9) return `${(n / 1e9).toFixed(2)} G`;
  if (n >= 1e6) return `${(n / 1e6).toFixed(2)} M`;
  if (n >= 1e4) return `${(n / 1e3).toFixed(1)} k`;
  return n >= 100 || Number.isInteger(n) ? Math.round(n).toString() : n.toFixed(1);
}

/** @param share 0 to 1 */
export function percent(share: number | null) {
  return share === null || Number.isNaN(share) ? '–' : `${(share * 100).toFixed(1)} %`;
}

export function usec(usec: number) {
  if (usec >= 1e6) return `${(usec / 1e6).toFixed(2)} s`;
  if (usec >= 1e3) return `${(usec / 1e3).toFixed(2)} ms`;
  return `${usec < 10 ? usec.toFixed(2) : Math.round(usec)} µs`;
}

export function duration(exactSeconds: number) {
  const seconds = Math.round(exactSeconds);
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
  if (seconds < 86400)
    return `${Math.floor(seconds / 3600)} h ${Math.floor((seconds % 3600) / 60)} min`;
  return `${Math.floor(seconds / 86400)} d ${Math.floor((seconds % 86400) / 3600)} h`;
}

/** @param ms a PTTL reply: -1 for no TTL, -2 for a missing key */
export function ttl(ms: number) {
  if (ms === -2) return 'gone';
  return ms < 0 ? 'none' : duration(ms / 1000);
}

const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;
const MAX_INDENT = 20;

/**
 * Pretty-prints JSON by changing only whitespace, because JSON.stringify would round large numbers
 * and reorder keys.
 * @returns undefined if it is not a JSON object or array
 */
export function json(text: unknown): string | undefined {
  if (typeof text !== 'string' || !/^\s*[{[]/.test(text)) return undefined;
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  let depth = 0;
  const line = (indent: number) => `\n${'  '.repeat(Math.min(indent, MAX_INDENT))}`;
  return text.replace(JSON_TOKEN, (token) => {
    if (token === '{' || token === '[') return token + line(++depth);
    if (token === '}' || token === ']') return line(--depth) + token;
    if (token === ',') return token + line(depth);
    return token === ':' ? ': ' : token.trim();
  });
}
