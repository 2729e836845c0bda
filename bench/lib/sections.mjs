/** Rewrites the generated sections of the manual, which lie between `<!-- name -->` and `<!-- /name -->`. */
import { readFileSync, writeFileSync } from 'node:fs';

/**
 * @param {string} file a page in docs
 * @param {string} name
 * @param {(old: string) => string} rewrite
 */
export function rewriteSection(file, name, rewrite) {
  const url = new URL(`../../docs/${file}`, import.meta.url);
  const page = readFileSync(url, 'utf8');
  const place = new RegExp(`(?<=<!-- ${name} -->\n).*?(?=\n<!-- /${name} -->)`, 's');
  if (!place.test(page)) throw new Error(`docs/${file} has no <!-- ${name} --> section.`);
  writeFileSync(url, page.replace(place, rewrite));
}
