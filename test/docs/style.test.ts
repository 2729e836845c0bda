/** The house style of src that Biome cannot check: terminology, file headers, folder sizes, function lengths. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { describe, expect, test } from 'vitest';
import { isStray } from '../../scripts/project-files.mjs';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const MAX_FILES = 40;
const MAX_LINES = 70;

/** Hot loops that keep their state in local variables. Splitting them would move that state to the heap. */
const LONG_FUNCTIONS = [
  'src/formats/aof/reader.ts parse',
  'src/lua/lib/pattern-matcher.ts search',
  'src/resp/request-reader.ts parse',
  'src/text/grisu2.ts takeDigits',
];

/** Retired identifiers, matched against their lower-case words ("ClientImpl" is "client impl"), and what to write. */
const RETIRED_NAMES: [RegExp, string][] = [
  [/^(log replay|aof log load|log bytes)$/, 'aof…'],
  [/^(keeps|is|was) due$/, 'isExpired, isReplayed or shouldYield'],
  [/\bsettle\b/, 'a verb that says what it does'],
  [/\b(go|goes) on\b/, 'resume'],
  [/\btend(ing)?\b/, 'cron'],
  [/\brelieve/, 'evictIfNeeded'],
  [/\bmend(ed)?\b/, 'repair'],
  [/\bimpl\b/, 'the plain name; its interface ends in Api'],
  [/^storage\b/, 'persistence'],
  [/\bmaybe failed\b/, 'Pfail'],
  [/^standing$/, 'senderRole'],
  [/\b(heir|rubbish|stranger)\b/, 'successor, bad packet, unknown peer'],
  [/^(is down|agreed down ms|contact)$/, 'isSdown, odownSinceMs, instanceLink'],
  [/\bupkeep\b/, 'cron'],
  [/^room\b|\broomy\b/, 'capacity'],
  [/\bwarm(er|ed|ing)?\b(?! up)/, 'prefetch'],
  [/\bscout\b/, 'lookahead'],
  [/\binstallation\b/, 'deployment'],
  [
    /^(web face|loose value|rare line|read word)\b/,
    'HttpPort, DetachedValue, LogThrottle, readUint32',
  ],
];

/** Retired words of comments and of the manual, and what to write. */
const RETIRED_WORDS: [RegExp, string][] = [
  [
    /\b(the|a|its) log\b(?! (file|line|level|format|message|entr|output))/i,
    'AOF, server log, ACL log or slow log',
  ],
  [/\bappend-only log\b/i, 'AOF'],
  [/(?<![-\w/.])[Dd]umps?\b(?![-.]\w)/, 'RDB file, or DUMP payload'],
  [/\b(keys?|fields?)( that)? (is|are) due\b/i, 'expired'],
  [/\b(go|goes|went|going) on\b/i, 'continue or resume'],
  [/\b(mend(s|ed)?|relieves?|upkeep|rubbish|strangers?|heirs?)\b/i, 'the standard term'],
  [/\bthe page\b(?=.*\b(HTTP|browser|http-port)\b)/i, 'web UI'],
  [/(^|\. )(Who|Whoever|Somebody) [a-z]/, 'a noun as the subject'],
];

/** Retired phrases of messages, and what to write. Redis's own texts must not match. */
const RETIRED_PHRASES: [RegExp, string][] = [
  [/\bnobody\b(?! is serving its slots)|\bwhoever\b/i, 'a noun as the subject'],
  [/\b(go|goes|serves) on\b/, 'continues, or keeps running'],
  [/\b(mend|anew|blanks?)\b/, 'repair, again, space'],
  [/\bdata (are|were|do|have|need)\b/i, 'the singular'],
  [/\bis there twice\b/, 'duplicate'],
  [/\bis no (number|function|slot|address|text)\b/, 'is not a, or invalid'],
  [/\bbegins otherwise\b|\bmore behind\b|\bends too early\b/, 'invalid, trailing, truncated'],
  [/\bgives no vote\b/, 'cannot vote'],
];

function filesIn(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    if (entry.name === 'node_modules' || isStray(entry.name)) return [];
    const path = `${folder}/${entry.name}`;
    return entry.isDirectory() ? filesIn(path) : [path];
  });
}

/** All that the rules look at, from one pass over a file. */
function inspect(path: string, text: string) {
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest);
  const lineAt = (position: number) => source.getLineAndCharacterOfPosition(position).line;
  const names = new Set<string>();
  const literals: string[] = [];
  const comments = new Map<number, string>();
  const longFunctions: string[] = [];
  const collect = (start: number, end: number) => void comments.set(start, text.slice(start, end));
  const visit = (node) => {
    ts.forEachLeadingCommentRange(text, node.pos, collect);
    ts.forEachTrailingCommentRange(text, node.end, collect);
    if (ts.isBlock(node)) ts.forEachLeadingCommentRange(text, node.statements.end, collect);
    if (ts.isIdentifier(node)) names.add(node.text);
    if (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) literals.push(node.text);
    if (ts.isFunctionLike(node) && lineAt(node.end) - lineAt(node.getStart(source)) >= MAX_LINES)
      longFunctions.push(`${path} ${node.name?.getText(source) ?? '(anonymous)'}`);
    ts.forEachChild(node, visit);
  };
  visit(source);
  const hasHeader = /^(#!.*\n)?\/\*\*/.test(text);
  return {
    path,
    names: [...names],
    literals,
    comments: [...comments.values()],
    longFunctions,
    hasHeader,
  };
}

function retiredNames(names: string[]): string[] {
  return names.flatMap((name) => {
    const words = name
      .replace(/([a-z\d])([A-Z])/g, '$1 $2')
      .replaceAll('_', ' ')
      .toLowerCase();
    return RETIRED_NAMES.filter(([old]) => old.test(words)).map(([, use]) => `${name}: use ${use}`);
  });
}

/** Code spans and quotations are skipped: they hold names and messages that cannot change. */
function retiredWords(text: string): string[] {
  const prose = text
    .replace(/```.*?```/gs, '')
    .replace(/^\s*(\/\*\*|\*\/?|\/\/)/gm, '')
    .replace(/\s+/g, ' ')
    .replace(/`[^`]*`|"[^"]*"/g, 'x')
    .trim();
  return RETIRED_WORDS.flatMap(([old, use]) => {
    const found = old.exec(prose);
    return found === null ? [] : [`"${prose.slice(found.index, found.index + 50)}": use ${use}`];
  });
}

function retiredPhrases(text: string): string[] {
  return RETIRED_PHRASES.filter(([old]) => old.test(text)).map(
    ([, use]) => `"${text}": use ${use}`,
  );
}

const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');
const paths = filesIn('src');
const files = paths
  .filter((path) => /\.[jt]s$/.test(path))
  .map((path) => inspect(path, read(path)));
const withPath = (path: string, problems: string[]) => problems.map((text) => `${path} ${text}`);

describe('The source', () => {
  test('has no retired identifier', () => {
    expect(files.flatMap(({ path, names }) => withPath(path, retiredNames(names)))).toEqual([]);
  });

  test('has no retired word in a comment', () => {
    expect(
      files.flatMap(({ path, comments }) => withPath(path, comments.flatMap(retiredWords))),
    ).toEqual([]);
  });

  test('has no retired phrase in a string literal', () => {
    expect(
      files.flatMap(({ path, literals }) => withPath(path, literals.flatMap(retiredPhrases))),
    ).toEqual([]);
  });

  test("uses Node.js's private fields only in platform", () => {
    const use =
      /[\w)\]?!]\._[a-z]\w*|\{ _[a-z]\w*|\b(privateField|getOwnPropertySymbols|process\.binding)\b/g;
    // Some commands of search have such names.
    const uses = (path: string) => read(path).replaceAll("'ft._", '').match(use) ?? [];
    const others = files.filter(({ path }) => !path.startsWith('src/platform/'));
    expect(others.flatMap(({ path }) => withPath(path, uses(path)))).toEqual([]);
  });

  test('opens each file with a header', () => {
    expect(files.filter(({ hasHeader }) => !hasHeader).map(({ path }) => path)).toEqual([]);
  });

  test(`has no folder with more than ${MAX_FILES} files`, () => {
    const folders = paths.map((path) => dirname(path));
    const isFull = (folder: string) => folders.filter((each) => each === folder).length > MAX_FILES;
    expect([...new Set(folders)].filter(isFull)).toEqual([]);
  });

  test(`has no function of more than ${MAX_LINES} lines, except the hot loops`, () => {
    expect(files.flatMap(({ longFunctions }) => longFunctions).sort()).toEqual(LONG_FUNCTIONS);
  });

  test('names only files that exist in its comments', () => {
    const known = [...paths, ...filesIn('test'), ...filesIn('bench'), ...filesIn('scripts')];
    const exists = (name: string) => known.some((path) => `/${path}`.endsWith(`/${name}`));
    const missing = (text: string) =>
      (text.match(/(?<![\w/.…-])\w[\w/.-]*\.(ts|mjs)\b/g) ?? []).filter((name) => !exists(name));
    expect(
      files.flatMap(({ path, comments }) => withPath(path, comments.flatMap(missing))),
    ).toEqual([]);
  });
});

test('The manual has no retired word', () => {
  const pages = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', ...filesIn('docs')];
  const problems = (path: string) =>
    withPath(
      path,
      read(path)
        .split(/\n\n|\n(?=\|)/)
        .flatMap(retiredWords),
    );
  expect(pages.filter((path) => path.endsWith('.md')).flatMap(problems)).toEqual([]);
});

test('The rules find what they are meant to find', () => {
  const text = `class ClientImpl {\n  /** Who reads\n   * the log. */\n  goOn() {${'\n'.repeat(MAX_LINES)}}\n}`;
  const { names, comments, longFunctions, hasHeader } = inspect('a.ts', text);
  expect(retiredNames(names)).toHaveLength(2);
  expect(comments.flatMap(retiredWords)).toHaveLength(2);
  expect(longFunctions).toEqual(['a.ts goOn']);
  expect(hasHeader).toBe(false);
  const { literals } = inspect('b.ts', `log('nobody votes', \`\${key} is there twice\`);`);
  expect(literals.flatMap(retiredPhrases)).toHaveLength(2);
});

test('Each property test awaits its assertion, which fast-check runs asynchronously', () => {
  const isUnawaited = (path: string) => /[;{}]\n\s*fc\.assert\(/.test(read(path));
  expect(filesIn('test').filter(isUnawaited)).toEqual([]);
});
