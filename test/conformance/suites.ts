/** The versions of Redis's Tcl suite, their units (one for each test file), and the manual's groups of units. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { execFileSync } from '../support/run-sync.js';

export interface Suite {
  commit: string;
  /** Added to respd's command line. */
  flags: string;
  /** The variable with the path of this version's redis-server. The suite uses the tools next to it. */
  peerVariable: string;
}

export const SUITES: Record<string, Suite> = {
  '7.2': {
    commit: 'ae6a2aa95cd094b032e7a69b8b59f64dd1ed085f',
    flags: '--redis-version 7.2.6',
    peerVariable: 'REDIS_7_2_SERVER',
  },
  '8.8': {
    commit: 'f9b7fa0a9691fca310075482d5046fbd5f9f0cfb',
    flags: '--redis-version 8.8.0',
    peerVariable: 'REDIS_8_SERVER',
  },
};

/** Native modules, and the fuzz, crash and security tests, are neither run nor counted. */
const OMITTED_UNITS = /moduleapi|corrupt-dump|logging|violations|injection/;
/** The same for single tests of the main runner, as a Tcl regular expression. */
export const OMITTED_TESTS = '(?i)fuzz|crash|corrupt|malicious|use-after-free|buffer overflow';

/** A unit belongs to the first group that matches, or else to `server`. */
const GROUPS: Record<string, RegExp> = {
  cluster: /cluster\//,
  sentinel: /^sentinel\//,
  types: /^unit\/(type\/|bit|dump|expire|geo|hyperloglog|keyspace|scan|sort)/,
  scripts: /^unit\/(scripting|functions)/,
  acl: /^unit\/(acl|auth)/,
  persistence: /\/(aof|rdb|convert)/,
  replication: /^unit\/wait|^integration\/(.*repl|psync|failover|shutdown)/,
};

export function groupOf(unit: string): string {
  return Object.keys(GROUPS).find((group) => GROUPS[group].test(unit)) ?? 'server';
}

/** Besides the main runner, these folders each have one of their own. */
export const OWN_RUNNERS = ['cluster', 'sentinel'];

export function listUnits(checkout: string): string[] {
  const listed = execFileSync('tclsh', ['tests/test_helper.tcl', '--list-tests'], {
    cwd: checkout,
    encoding: 'utf8',
  });
  const others = OWN_RUNNERS.flatMap((runner) =>
    readdirSync(join(checkout, 'tests', runner, 'tests'))
      .filter((file) => file.endsWith('.tcl'))
      .map((file) => `${runner}/${file.replace(/\.tcl$/, '')}`),
  );
  return [...listed.trim().split('\n'), ...others].filter((unit) => !OMITTED_UNITS.test(unit));
}

/** The units that the names of units and groups select. No name selects all. */
export function selectUnits(units: string[], names: string[]): string[] {
  const selects = (name: string, unit: string) => name === unit || name === groupOf(unit);
  const unknown = names.find((name) => !units.some((unit) => selects(name, unit)));
  if (unknown !== undefined) throw new Error(`The suite has no unit or group named ${unknown}.`);
  return units.filter((unit) => names.length === 0 || names.some((name) => selects(name, unit)));
}
