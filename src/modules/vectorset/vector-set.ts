/**
 * The value of a vector set key, and its RDB format (u: an unsigned number, s: a string):
 *
 *     u dimensions   u elements   u quantization + 256 * M   u flags   [u inputs   s matrix]
 *     for each element:   s name   [s attribute]   s vector   u numbers that follow   u uid   u level + 2^24
 *         for each level:   u links   u max links   u uid ...   u (longest link's distance, its index)
 *         u (range, norm)
 *
 * A pair in parentheses is the upper and the lower 32 bits of one number.
 */

import { leaveToCollector } from '../../datastructs/memory/collector-release.js';
import type { Work } from '../../datastructs/work.js';
import { ModuleValue, type ModuleWriter } from '../../keyspace/module/module-value.js';
import type { BigArray } from '../../keyspace/object-table.js';
import type { Element, Elements } from './elements.js';
import { bytesOf, QUANTIZATIONS } from './quantization.js';

export const HAS_PROJECTION = 1;
export const HAS_ATTRIBUTES = 2;
/** A flag in the level field: each level records its longest link. */
export const HAS_LONGEST = 1 << 24;

export class VectorSet extends ModuleValue {
  readonly typeName = 'vectorset';
  readonly version = 0;
  /** The `vset-uid` of VINFO. It is drawn at random when it is first asked for. */
  uid: number | undefined = undefined;

  constructor(readonly elements: Elements) {
    super();
  }

  get memoryBytes(): number {
    return this.elements.memoryBytes;
  }

  copy(): VectorSet {
    return new VectorSet(this.elements.copy());
  }

  override dispose(): readonly BigArray[] {
    leaveToCollector(this.memoryBytes);
    return [];
  }

  *save(out: ModuleWriter): Work {
    const { all } = this.elements;
    const pair = new DataView(new ArrayBuffer(8));
    yield* this.saveHead(out);
    for (let place = all.length - 1; place >= 0; place--) {
      yield* this.saveContent(out, all[place]);
      const numbers = this.nodeNumbers(all[place], pair);
      out.unsigned(numbers.length);
      for (const n of numbers) out.unsigned(n);
    }
  }

  /** Leaves out the graph, which depends on the order of the changes. */
  override *digest(out: ModuleWriter): Work {
    yield* this.saveHead(out);
    for (const element of this.elements.byName.from('')) {
      yield* this.saveContent(out, element);
      out.float(element.norm);
      out.float(this.elements.vectorOf(element).range);
    }
  }

  private *saveHead(out: ModuleWriter): Work {
    const { shape, size, attributeCount } = this.elements;
    const { projection } = shape;
    out.unsigned(shape.dimensions);
    out.unsigned(size);
    out.unsigned(QUANTIZATIONS.indexOf(shape.quantization) + 256 * shape.m);
    out.unsigned((projection ? HAS_PROJECTION : 0) | (attributeCount > 0 ? HAS_ATTRIBUTES : 0));
    if (projection === undefined) return;
    out.unsigned(projection.inputs);
    yield* out.longString(bytesOf(projection.matrix));
  }

  private *saveContent(out: ModuleWriter, element: Element): Work {
    if (out.isFull) yield;
    yield* out.longString(Buffer.from(element.name, 'latin1'));
    if (this.elements.attributeCount > 0)
      yield* out.longString(Buffer.from(element.attribute, 'latin1'));
    out.string(bytesOf(this.elements.vectorOf(element).cells));
  }

  private nodeNumbers(element: Element, pair: DataView): (number | bigint)[] {
    const { graph, byId, shape } = this.elements;
    const top = graph.levelOf(element.id);
    const numbers: (number | bigint)[] = [element.uid, top + HAS_LONGEST];
    for (let level = 0; level <= top; level++) {
      const links = graph.layers[level].links(element.id);
      const distances = graph.layers[level].distances(element.id);
      const longest = distances.reduce((a, b) => Math.max(a, b), 0);
      numbers.push(links.length, Math.max(links.length, level === 0 ? 2 * shape.m : shape.m));
      for (const link of links) numbers.push(byId[link]!.uid);
      pair.setFloat32(0, longest);
      pair.setUint32(4, Math.max(0, distances.indexOf(longest)));
      numbers.push(pair.getBigUint64(0));
    }
    pair.setFloat32(0, this.elements.vectorOf(element).range);
    pair.setFloat32(4, element.norm);
    numbers.push(pair.getBigUint64(0));
    return numbers;
  }
}
