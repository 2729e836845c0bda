/**
 * Writes out `DirectiveOptions` for the package's declarations. The source computes that type from the table of
 * directives, which a reader cannot follow and an editor cannot describe. Here each directive becomes a plain
 * property: its type comes from the type checker, and its comment from its declaration.
 */
import ts from 'typescript';
import { FORM_DEFAULTS } from '../build/library/form-defaults.js';
import { PROCESS_DIRECTIVES } from '../build/library/own-options.js';
import { DIRECTIVE_GROUPS } from '../build/server/config/directives/index.js';

const COMMENT_COLUMNS = 100;
/** The forms of the library that have other defaults than `createServer` with files. */
const FORMS = {
  diskless: 'without files',
  shared: 'with `joinServer`',
  node: 'in a cluster, group or Sentinel deployment',
  embeddedCluster: 'in a cluster',
  embeddedGroup: 'with `createGroup`',
};

/**
 * @param {ts.TypeChecker} checker
 * @param {ts.SourceFile} source the file that declares `DirectiveOptions`
 * @returns {string} an object type. An interface would not be assignable to `Record<string, unknown>`.
 */
export function directiveOptionsText(checker, source) {
  const declaration = source.statements.find(({ name }) => name?.text === 'DirectiveOptions');
  const options = checker.getTypeAtLocation(declaration);
  const properties = DIRECTIVE_GROUPS.flatMap(({ directives }) => Object.entries(directives)).map(
    ([name, directive]) => {
      const type = typeText(checker, checker.getTypeOfSymbol(options.getProperty(name)));
      const key = /^\w+$/.test(name) ? name : `'${name}'`;
      return `${comment(describe(name, directive))}\n${key}?: ${type};\n`;
    },
  );
  return `{\n${properties.join('')}}`;
}

/** Prints a type without the names of the source, which are internal. */
function typeText(/** @type {ts.TypeChecker} */ checker, /** @type {ts.Type} */ type) {
  if (type.isUnion()) {
    const isBoolean = (member) => member.flags & ts.TypeFlags.BooleanLiteral;
    const isEmpty = (member) => member.flags & (ts.TypeFlags.Null | ts.TypeFlags.Undefined);
    const texts = type.types
      .toSorted((a, b) => Number(isEmpty(a) > 0) - Number(isEmpty(b) > 0))
      .map((member) => (isBoolean(member) ? 'boolean' : typeText(checker, member)));
    return [...new Set(texts)].join(' | ');
  }
  if (checker.isArrayType(type)) {
    const [item] = checker.getTypeArguments(type);
    const text = typeText(checker, item);
    return `readonly ${item.isUnion() ? `(${text})` : text}[]`;
  }
  if (!(type.flags & ts.TypeFlags.Object) || checker.isTupleType(type))
    return checker.typeToString(type, undefined, ts.TypeFormatFlags.InTypeAlias);
  const members = type.getProperties().map((member) => {
    const text = typeText(checker, checker.getTypeOfSymbol(member));
    if (!(member.flags & ts.SymbolFlags.Optional)) return `${member.name}: ${text}`;
    // The checker adds `undefined` to the type of every optional member.
    return `${member.name}?: ${text.replace(/ \| undefined$/, '')}`;
  });
  return `{ ${members.join('; ')} }`;
}

function describe(name, directive) {
  const { about, immutable, inert, kind, note } = directive;
  const ofForm = (form) => {
    const value = FORM_DEFAULTS[form][name];
    return value === undefined ? undefined : kind.argumentsOf(value).join(' ');
  };
  const lines = kind.rewrite(directive.default, directive.default).map(({ text }) => text);
  const usual = ofForm('local') ?? (lines.join(' ') || kind.format(directive.default));
  const others = Object.entries(FORMS)
    .filter(([form]) => ofForm(form) !== undefined)
    .map(([form, where]) => `, but \`${ofForm(form)}\` ${where}`);
  const remarks = [
    about,
    note ?? (inert && 'No effect in respd.'),
    PROCESS_DIRECTIVES.includes(name) && 'No effect in the library.',
    immutable && 'Startup only.',
  ];
  return `${remarks.filter(Boolean).join(' ')}\nDefault: \`${usual || '""'}\`${others.join('')}.`;
}

function comment(/** @type {string} */ text) {
  const line = new RegExp(`\\S.{0,${COMMENT_COLUMNS}}(?= |$)|\\S+`, 'gm');
  const lines = text.replaceAll('*/', '*\\/').match(line);
  return `/**\n * ${lines.join('\n * ')}\n */`;
}
