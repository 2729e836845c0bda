/** The tables of folders in docs/architecture.md are in the order that the import rules enforce. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import config from '../../.dependency-cruiser.cjs';

const PAGE = readFileSync(new URL('../../docs/architecture.md', import.meta.url), 'utf8');

/** The folders in the first column of a section's table, from top to bottom. */
function documentedFolders(heading: string): string[] {
  const section = PAGE.split('\n## ').find((text) => text.startsWith(`${heading}\n`))!;
  const cells = section.match(/^\| `[^|]+/gm)!.join('');
  return cells.match(/(?<=`)[a-z-]+(?=`)/g)!;
}

/** Each folder directly under `root`, and the other folders that its rule lets it import from. */
function allowedImports(root: string): Map<string, string[]> {
  const allowed = new Map<string, string[]>();
  for (const { name, from, to } of config.forbidden) {
    const folder = from.path?.match(`^\\^${root}/([a-z-]+)/$`)?.[1];
    if (folder === undefined || !name.endsWith('-imports-downward')) continue;
    // The rule's first group lists folders, or parts of them such as server/api.
    const paths = /\((.+?)\)/.exec(String(to.pathNot))![1].split('|');
    const others = paths.map((path) => path.split('/')[0]).filter((other) => other !== folder);
    allowed.set(folder, others);
  }
  return allowed;
}

test.each([
  ['Folders', 'src'],
  ['Search', 'src/modules/search'],
])('The table "%s" lists each folder of %s above all that it may import', (heading, root) => {
  const order = documentedFolders(heading);
  const allowed = allowedImports(root);
  expect(order.toSorted()).toEqual([...allowed.keys()].sort());
  const upward = order.flatMap((folder, row) =>
    order
      .slice(0, row)
      .filter((above) => allowed.get(folder)!.includes(above))
      .map((above) => `${folder} may import ${above}`),
  );
  expect(upward).toEqual([]);
});
