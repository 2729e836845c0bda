/**
 * Arranges the bundled declarations for a reader. The result has the header and the `// ---- ` sections of
 * src/index.ts. In a section, each function is followed by the types that it is the first to use, the nearest
 * first. So a type that a signature uses needs no entry anywhere.
 */
import ts from 'typescript';

const SECTION = /^(?=\/\/ ---- )/m;

const parse = (/** @type {string} */ text) =>
  ts.createSourceFile('index.ts', text, ts.ScriptTarget.Latest, true).statements;

/**
 * @param {string} bundle declarations in any order
 * @param {string} index the text of src/index.ts
 */
export function arranged(bundle, index) {
  const named = parse(bundle).filter((statement) => !ts.isExportDeclaration(statement));
  const unplaced = new Map(named.map((statement) => [statement.name?.text, statement]));
  const [header, ...sections] = index.split(SECTION);
  const exported = sections.map((section) =>
    parse(section).flatMap(({ exportClause }) =>
      exportClause.elements.map(({ name }) => name.text),
    ),
  );
  const texts = sections.map((section, i) => {
    const foreign = new Set(exported.filter((_, other) => other !== i).flat());
    const isValue = (name) =>
      !ts.isInterfaceDeclaration(unplaced.get(name)) &&
      !ts.isTypeAliasDeclaration(unplaced.get(name));
    const roots = new Set([...exported[i].filter(isValue), ...exported[i]]);
    const statements = [...roots].flatMap((root) => take(root, unplaced, foreign));
    return [section.split('\n', 1)[0], ...statements.map((each) => textOf(each, exported[i]))];
  });
  if (texts.flat().length < sections.length + named.length)
    throw new Error(
      'The public types may use only functions, classes and types, each declared once.',
    );
  // Without the empty export, a declaration file exports all of its types.
  return `${[header.trim(), ...texts.flat(), 'export {};'].join('\n\n')}\n`;
}

/** Removes a declaration from `unplaced`, with those that it refers to, breadth first. */
function take(root, unplaced, foreign) {
  const taken = [];
  const names = new Set([root]);
  const addNames = (/** @type {ts.Node} */ node) => {
    if (ts.isIdentifier(node) && node.parent.name !== node) names.add(node.text);
    ts.forEachChild(node, addNames);
  };
  for (const name of names) {
    const statement = unplaced.get(name);
    if (statement === undefined || foreign.has(name)) continue;
    unplaced.delete(name);
    taken.push(statement);
    addNames(statement);
  }
  return taken;
}

/**
 * A declaration with its own comment: the bundler may have left the header of its file before that. The bundler
 * exports every declaration, because it would drop the comments of the others.
 * @param {ts.Statement} statement
 * @param {string[]} exported
 */
function textOf(statement, exported) {
  const start = statement.jsDoc?.at(-1).pos ?? statement.getStart();
  const text = statement.getSourceFile().text.slice(start, statement.end);
  return exported.includes(statement.name.text) ? text : text.replace(/^export /m, '');
}
