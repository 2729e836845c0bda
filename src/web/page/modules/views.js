/** The views of the module types. Each shows a key's value below its heading and metadata. */

import { region } from '../parts.js';
import { arrayView } from './array.js';
import { bloomView, countMinView, cuckooView, tDigestView, topKView } from './sketches.js';
import { timeSeriesView } from './time-series.js';
import { vectorSetView } from './vector-set.js';

/** @typedef {import('../values/forms.js').Editing} Chosen */

/**
 * By the reply of TYPE. A view shows its own errors, so it never rejects.
 * @type {Record<string, (chosen: Chosen) => Promise<Node[]>>}
 */
export const MODULE_VIEWS = {
  array: guarded(arrayView),
  'TSDB-TYPE': guarded(timeSeriesView),
  vectorset: guarded(vectorSetView),
  'MBbloom--': guarded(bloomView),
  MBbloomCF: guarded(cuckooView),
  'CMSk-TYPE': guarded(countMinView),
  'TopK-TYPE': guarded(topKView),
  'TDIS-TYPE': guarded(tDigestView),
};

/** @param {(chosen: Chosen) => Promise<import('../parts.js').Content>} view */
function guarded(view) {
  return async (/** @type {Chosen} */ chosen) => {
    const { element, show } = region(chosen.failed, { class: 'module' });
    await show(() => view(chosen));
    return [element];
  };
}
