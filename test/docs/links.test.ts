/** Each link into the manual leads to a page and a section that exist. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { listFolder } from '../../scripts/project-files.mjs';
import { CHECK_IDS, examine } from '../../src/doctor/examine.js';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');
const DOCS = listFolder(join(ROOT, 'docs')).filter((name) => name.endsWith('.md'));
const PAGES = [
  ...['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md'],
  ...['bench/README.md', 'examples/README.md'],
  ...DOCS.map((name) => `docs/${name}`),
];
const SOURCES = readdirSync(join(ROOT, 'src'), { recursive: true })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => read(`src/${name}`))
  .join('\n');

/** What the messages and files of released versions name. Users look it up in today's manual. */
const RELEASED = `api.md backups.md caching.md cluster.md#data-that-is-not-migrated cluster.md#failover
  cluster.md#resharding cluster.md#slot-statistics cluster.md#troubleshooting compatibility.md containers.md
  damaged-files.md hidden-directives.md install.md#from-a-tarball json.md memory.md#client-output-buffers
  memory.md#eviction memory.md#raising-the-heap-limit memory.md#sizing-a-container newer-commands.md
  operations.md#many-clients operations.md#renewing-tls-certificates operations.md#rolling-upgrade
  performance.md#does-it-pause persistence.md#the-aofs-health persistence.md#when-the-disk-fails
  replication.md#a-master-that-restarts-without-its-data replication.md#data-safety
  replication.md#diverged-replicas replication.md#full-and-partial-sync
  replication.md#monitoring-replication-lag run.md scripts.md search.md security.md#what-listens-where
  security.md#who-may-do-what sentinel.md#authentication-and-tls
  sentinel.md#removing-dead-replicas-and-sentinels sentinel.md#setup starting.md troubleshooting.md#starting`;

const proseOf = (path: string) => read(path).replace(/```.*?```/gs, '');

/** As GitHub derives them from the headings. */
function anchorsOf(text: string): string[] {
  return [...text.matchAll(/^#+ (.*)/gm)].map(([, heading]) =>
    heading
      .toLowerCase()
      .replace(/[^\w\- ]/g, '')
      .replaceAll(' ', '-'),
  );
}

function isBroken(target: string): boolean {
  const [path, anchor] = target.split('#');
  if (!existsSync(join(ROOT, path))) return true;
  return anchor !== undefined && !anchorsOf(proseOf(path)).includes(anchor);
}

/** Relative to the project's root. */
function linksOf(page: string): string[] {
  const prose = proseOf(page).replace(/`[^`\n]*`/g, '');
  return [...prose.matchAll(/\]\((?!\w+:)([^)\s]+)\)/g)].map(([, link]) =>
    link.startsWith('#') ? page + link : posix.join(posix.dirname(page), link),
  );
}

/** The anchors below a second-level heading of troubleshooting.md. */
function sectionsUnder(heading: string): string[] {
  const [, rest] = read('docs/troubleshooting.md').split(`\n## ${heading}\n`);
  return anchorsOf(rest.split('\n## ')[0]).sort();
}

test('the links of each page work', () => {
  const broken = (page: string) =>
    linksOf(page)
      .filter(isBroken)
      .map((link) => `${page}: ${link}`);
  expect(PAGES.flatMap(broken)).toEqual([]);
});

test('the pages that the source and released versions name exist', () => {
  const released = RELEASED.split(/\s+/).map((name) => `docs/${name}`);
  const named = SOURCES.match(/(?<![\w/])docs\/[\w-]+\.md(#[\w-]+)?/g);
  expect([...released, ...named].filter(isBroken)).toEqual([]);
});

test('the index links to every page', () => {
  const linked = ['docs/README.md', ...linksOf('docs/README.md')];
  expect(DOCS.filter((name) => !linked.includes(`docs/${name}`))).toEqual([]);
});

test('each check of the doctor has a section, to which its findings link', () => {
  expect(sectionsUnder("The doctor's checks")).toEqual(CHECK_IDS.toSorted());
  const failure = { address: 'a:1', reason: 'refused', role: 'named', state: 'absent' };
  expect(examine([failure]).findings).toMatchObject([
    { id: 'unreachable', page: 'docs/troubleshooting.md#unreachable' },
  ]);
});

test('each warning code of the library has a section', () => {
  const codes = SOURCES.match(/(?<=\bcode(:| =) ')RESPD_\w+/g).map((code) => code.toLowerCase());
  expect(sectionsUnder("The library's warnings")).toEqual([...new Set(codes)].sort());
});
