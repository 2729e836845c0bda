/** Shows one value in full, in parts if it is long: a string, an element or a JSON value. */
import type { ContentReply, ContentRequest, Ref } from '../../contract/values.js';
import { ask, el, saveFile } from '../dom.js';
import * as format from '../format.js';
import { facts, integer, note } from '../parts.js';
import { withDates } from './dates.js';
import { editor } from './editor.js';
import { button, checkbox, type Editing, errorLine, focusFirstField } from './forms.js';
import { bytesOf, hexDump } from './hex.js';
import { decodeMsgpack } from './msgpack.js';
import { pages } from './pages.js';
import { decodePickle, isPickle } from './pickle.js';

export async function contentView(editing: Editing, ref: Ref, isEditable: boolean) {
  const { db, failed, key } = editing;
  const query = { db, key, ref: JSON.stringify(ref) };
  const { attempt, element: error } = errorLine(failed);
  let isRaw = false;
  /** Undefined until the user chooses. */
  let wantsHex: boolean | undefined;
  const setHex = (isHex: boolean) => {
    wantsHex = isHex;
    view.reload();
  };
  const edit = async () => {
    view.element.replaceChildren(await editor(editing, ref, view.reload));
    focusFirstField(view.element);
  };
  const view = pages(failed, 'Content', async (cursor) => {
    const value = await ask('content', { ...query, cursor, raw: isRaw ? 1 : undefined });
    const { cardinality, part, version } = value;
    const canEdit = isEditable && editing.mayWrite && version !== undefined;
    const isText = typeof part === 'string';
    const isWhole = value.to - value.from === value.size;
    const packed = isWhole ? decodeMsgpack(part) : undefined;
    const pickled = isWhole && isPickle(part) ? await decodePickle(part) : undefined;
    const decoded = (pickled ?? packed)?.text;
    const readable = isText ? (format.json(part) ?? part) : decoded;
    const isHex = readable === undefined || (wantsHex ?? packed?.isLikely === false);
    const tools = el(
      'div',
      { class: 'bar' },
      canEdit && cardinality === undefined && button('Edit', () => attempt(edit)),
      value.canDownload && button('Download', () => attempt(() => download(query, value))),
      value.isCompressed &&
        checkbox('Decompress', !isRaw, (checked) => {
          isRaw = !checked;
          view.showFirst();
        }),
      isText && ref.type !== 'json' && checkbox('Hex view', isHex, setHex),
      decoded !== undefined &&
        checkbox(`Decode ${pickled ? 'pickle' : 'msgpack'}`, !isHex, (checked) => setHex(!checked)),
    );
    const lines = isHex ? [hexDump(bytesOf(part), value.from)] : withDates(readable);
    const text =
      part === ''
        ? el('p', { class: 'empty' }, 'The value is empty.')
        : el('pre', { tabIndex: 0, class: isHex ? 'content dump' : 'content' }, ...lines);
    const shown =
      cardinality === undefined
        ? [text]
        : [
            facts(['HyperLogLog count (estimate)', integer(cardinality)]),
            el('details', {}, el('summary', {}, 'Stored bytes'), text),
          ];
    return {
      content: [...notesOn(value, pickled?.note), ...shown, tools, error],
      next: value.next,
    };
  });
  await view.showFirst();
  return view.element;
}

function notesOn(
  { canDownload, from, isDecompressed, size, storedSize, to, ...value }: ContentReply,
  decoderNote: string | undefined,
) {
  const texts = [
    isDecompressed &&
      `Decompressed from ${value.compression}: ${format.bytes(storedSize)} stored, ${format.bytes(size)} decompressed.`,
    value.note,
    decoderNote,
    to - from < size && `Bytes ${integer(from + 1)} to ${integer(to)} of ${integer(size)}.`,
    !canDownload && 'A value over 16 MiB cannot be downloaded here.',
  ].filter(Boolean);
  return texts.length === 0 ? [] : [note(texts.join(' '))];
}

/** Saves the stored bytes as a file. */
async function download(query: ContentRequest, { compression }: ContentReply) {
  saveFile(await ask('download', query), compression === 'gzip' ? 'value.gz' : 'value');
}
