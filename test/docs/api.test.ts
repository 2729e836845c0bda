/**
 * Checks that docs/api.md covers the public interface. Every export of src/index.ts needs a section, and each of
 * its members must be named there: in a heading, or in the first column of a table. The names come from the
 * source's syntax alone, because a type check of the whole program would take many seconds.
 */
import { readFileSync } from 'node:fs';
import ts from 'typescript';
import { expect, test } from 'vitest';

const INDEX = new URL('../../src/index.ts', import.meta.url);
const PAGE = readFileSync(new URL('../../docs/api.md', import.meta.url), 'utf8');
const SECTIONS = new Map(PAGE.split(/^## /m).map((text) => [text.split('\n', 1)[0]!, text]));
/** Documents the members that RespdCluster and RespdSentinels inherit. */
const COMMON_SECTION = 'Common members of deployments';
/** The options of a server's methods are described with those methods. */
const METHOD_OPTIONS = ['CallOptions', 'ClientCounts', 'FaultOptions'];

const EXPORTS = statementsOf(INDEX)
  .filter(ts.isExportDeclaration)
  .flatMap(({ exportClause, moduleSpecifier }) => {
    const path = (moduleSpecifier as ts.StringLiteral).text.replace(/\.js$/, '.ts');
    const statements = statementsOf(new URL(path, INDEX));
    const { elements } = exportClause as ts.NamedExports;
    return elements.map(({ name }) => ({ name: name.text, statements }));
  });

test('src/index.ts has only named re-exports, which this test can follow', () => {
  expect(statementsOf(INDEX).every(ts.isExportDeclaration)).toBe(true);
  expect(EXPORTS.map(({ name }) => name)).toContain('RespdServer');
});

test.each(EXPORTS)('api.md describes $name and its members', ({ name, statements }) => {
  expect([...SECTIONS.keys()]).toContain(name);
  const declaration = declarationOf(name, statements);
  expect(declaration, `${name} is declared in the file that index.ts names`).toBeDefined();
  const described = METHOD_OPTIONS.includes(name) ? 'RespdServer' : name;
  expect(undocumented(declaration!, described)).toEqual([]);

  // A base type from another file is an export with a section of its own, or belongs to JavaScript.
  const bases = (declaration as ts.InterfaceDeclaration).heritageClauses?.[0]?.types ?? [];
  for (const base of bases) {
    const inherited = declarationOf(base.getText(), statements);
    const section = SECTIONS.has(base.getText()) ? base.getText() : COMMON_SECTION;
    if (inherited !== undefined) expect(undocumented(inherited, section)).toEqual([]);
  }
});

function statementsOf(file: URL): readonly ts.Statement[] {
  const source = readFileSync(file, 'utf8');
  return ts.createSourceFile(file.pathname, source, ts.ScriptTarget.Latest, true).statements;
}

function declarationOf(name: string, statements: readonly ts.Statement[]): ts.Node | undefined {
  return statements.find((one) => (one as ts.DeclarationStatement).name?.text === name);
}

/** The members of an interface or class that the section does not name. */
function undocumented(declaration: ts.Node, section: string): string[] {
  const entries = SECTIONS.get(section)!.match(/^(### .*|\|[^|]*)/gm) ?? [];
  const documented: string[] = entries.join('\n').match(/(?<=`)[\w-]+/g) ?? [];
  return membersOf(declaration).filter((name) => !documented.includes(name));
}

function membersOf(declaration: ts.Node): string[] {
  if (!ts.isInterfaceDeclaration(declaration) && !ts.isClassDeclaration(declaration)) return [];
  return [...declaration.members]
    .flatMap((member): ts.NamedDeclaration[] =>
      ts.isConstructorDeclaration(member)
        ? member.parameters.filter((one) => ts.isParameterPropertyDeclaration(one, member))
        : [member],
    )
    .map(({ name }) => (name as ts.Identifier).text);
}
