/** dist/index.d.cts, which the build writes for a reader, checked against the source that it comes from. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { DIRECTIVES } from '../../src/server/config/directives/index.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';

const SOURCE = fileURLToPath(
  new URL('../../src/server/config/directives/index.js', import.meta.url),
);
const TEXT = readFileSync(distFile('index.d.cts'), 'utf8');
const DECLARATIONS = ts
  .createSourceFile('index.d.cts', TEXT, ts.ScriptTarget.Latest, true)
  .statements.filter(
    (statement) => !ts.isExportDeclaration(statement),
  ) as ts.DeclarationStatement[];
const opened = new Opened();

const commentOf = (node: ts.Node) =>
  ts
    .getJSDocCommentsAndTags(node)
    .map(({ comment }) => ts.getTextOfJSDocComment(comment))
    .join(' ')
    .replace(/\s+/g, ' ');

test('the file starts with createServer, ends with the directives, and has a comment on each declaration', () => {
  const names = DECLARATIONS.map(({ name }) => name?.text);
  expect(names.slice(0, 3)).toEqual(['createServer', 'CreateServerOptions', 'RespdServer']);
  expect(names.at(-1)).toBe('DirectiveOptions');
  expect(names.filter((_, i) => commentOf(DECLARATIONS[i]) === '')).toEqual([]);
});

test('ES modules get the same declarations', () => {
  expect(readFileSync(distFile('index.d.ts'), 'utf8')).toBe("export * from './index.cjs';\n");
});

test('it exports what src/index.ts exports', () => {
  const index = readFileSync(new URL('../../src/index.ts', import.meta.url), 'utf8');
  const lists = index.match(/(?<=^export (type )?\{)[^}]*/gm)!.join(',');
  const exported = TEXT.match(/(?<=^export (declare )?(function|class|interface|type) )\w+/gm)!;
  expect(exported.sort()).toEqual(lists.match(/\b(?!type\b)\w+/g)!.sort());
});

test('each directive has its description, and its default in the library', () => {
  const { members } = (DECLARATIONS.at(-1) as ts.TypeAliasDeclaration).type as ts.TypeLiteralNode;
  const comments = Object.fromEntries(
    members.map((member) => [(member.name as ts.Identifier).text, commentOf(member)]),
  );
  for (const [name, { about }] of Object.entries(DIRECTIVES))
    expect(comments[name]).toContain(about.replaceAll('*/', '*\\/'));
  expect(comments['proto-max-bulk-len']).toMatch(/Default: `512mb`\.$/);
  expect(comments.bind).toMatch(/Default: `127.0.0.1`\.$/);
  expect(comments.save).toMatch(/Default: `""`\.$/);
  expect(comments.appendonly).toMatch(/Default: `no`, but `yes` with `joinServer`\.$/);
});

test('each directive has the type that the source gives it', () => {
  const file = join(opened.folder(), 'same.mts');
  writeFileSync(
    file,
    `import type { DirectiveOptions as Built } from ${JSON.stringify(distFile('index.js'))};
    import type { DirectiveOptions as Source } from ${JSON.stringify(SOURCE)};
    declare const built: Required<Built>, source: Required<Source>;
    export const asSource: Required<Source> = built;
    export const asBuilt: Required<Built> = source;
    export const asRecord: Record<string, unknown> = built as Built;
    export const empty: Built = {};`,
  );
  const program = ts.createProgram([file], {
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ESNext,
    strict: true,
    exactOptionalPropertyTypes: true,
  });
  const problems = program.getSemanticDiagnostics(program.getSourceFile(file));
  expect(
    problems.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n')),
  ).toEqual([]);
});
