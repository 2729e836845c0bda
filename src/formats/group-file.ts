/**
 * group.conf, in which a member keeps its promise, the group's ID and its mark. Each change replaces it atomically.
 *
 *     respd-group 2             the format's version; 1 has neither an ID nor a mark
 *     group orders 2 3          the name, the seat and the size
 *     promise 7
 *     id 8c41d0e2a97b35f6       absent while the group has none
 *     intact aof 7 912          the mark, if there is one: the file, the term and the offset
 *     checksum 5d1f09c2         the CRC-32 of the lines above
 */
import { join } from 'node:path';
import { systemErrorText } from '../text/system-error.js';
import { crc32 } from './crc32.js';
import type { Disk } from './disk.js';
import type { Position } from './group-record.js';
import { type GroupSeat, seatText } from './group-seat.js';
import { readSmallFile, replaceSmallFile } from './small-file.js';

/** It says: "this file has every confirmed write that I have acknowledged, and reaches at least this position". */
export interface Mark {
  readonly file: 'aof' | 'rdb';
  readonly position: Position;
}

/** What a member keeps in group.conf. */
export interface Saved {
  readonly promise: number;
  readonly id: string | undefined;
  readonly mark: Mark | undefined;
}

export const GROUP_FILE = 'group.conf';

const HEADER = 'respd-group ';
const VERSION = 2;
const CONTENT =
  /^respd-group ([12])\ngroup (\S+) (\d) (\d)\npromise (\d+)\n(?:id (\w+)\n)?(?:intact (aof|rdb) (\d+) (\d+)\n)?/;
const DELETION = 'Delete it only if both other members are intact: this one then counts as new.';

/** group.conf cannot be used. The message has the cause and the cure. */
export class GroupFileError extends Error {}

interface Content extends GroupSeat, Saved {
  readonly version: number;
}

export class GroupFile {
  constructor(
    private readonly disk: Disk,
    private readonly dir: () => string,
  ) {}

  private get path(): string {
    return join(this.dir(), GROUP_FILE);
  }

  /**
   * What has been saved in this group: nothing if there is no file, or if it is from a group of another name.
   * @throws GroupFileError
   */
  savedIn(group: GroupSeat): Saved | undefined {
    const text = this.read();
    if (text === undefined) return undefined;
    const saved = parse(text);
    if (saved === undefined)
      throw new GroupFileError(`${this.path} is damaged, or from a later release. ${DELETION}`);
    if (saved.name !== group.name) return undefined;
    if (seatText(saved) === seatText(group)) return saved;
    throw new GroupFileError(
      `${this.path} belongs to 'synchronous-group ${seatText(saved)}', but this server has ` +
        `'${seatText(group)}'. Each member needs its own dir, and keeps its seat and size. ` +
        'Correct the directive, or if these files are a copy, start with an empty dir.',
    );
  }

  /** The name and the seat that have been saved, if the file is whole. @throws GroupFileError */
  savedSeat(): GroupSeat | undefined {
    const saved = parse(this.read() ?? '');
    return saved && { name: saved.name, seat: saved.seat, size: saved.size };
  }

  /** For a server without the directive. @throws GroupFileError if the file is a member's */
  expectNoMember(): void {
    const text = this.read();
    // Another program may use the same name.
    if (!text?.startsWith(HEADER)) return;
    const saved = parse(text);
    throw new GroupFileError(
      `${this.path} shows that this server is a member of a synchronous group, but its configuration ` +
        `does not. To stay a member, add synchronous-members as on the others, or under Sentinel 'synchronous-group ${saved ? seatText(saved) : 'NAME SEAT SIZE'}'. ` +
        "To leave the group, delete that file, and add 'appendonly yes' if the member had an AOF.",
    );
  }

  /** @throws GroupFileError */
  save(group: GroupSeat, state: Saved): void {
    // Two members may have been started in one directory.
    this.savedIn(group);
    this.write({ ...group, ...state, version: VERSION });
  }

  /** For a tool that is about to cut the member's AOF. @throws GroupFileError */
  removeMark(): void {
    const saved = parse(this.read() ?? '');
    if (saved?.mark !== undefined) this.write({ ...saved, mark: undefined });
  }

  /** @throws GroupFileError */
  remove(): void {
    const { disk, path } = this;
    this.explaining('delete', () => {
      if (!disk.isFile(path)) return;
      disk.remove(path);
      disk.syncFolder(this.dir());
    });
  }

  private write(content: Content): void {
    const { disk, path } = this;
    this.explaining('write', () => {
      replaceSmallFile(disk, path, Buffer.from(format(content)));
      disk.syncFolder(this.dir());
    });
  }

  private read(): string | undefined {
    const { disk, path } = this;
    return this.explaining('read', () =>
      disk.isFile(path) ? readSmallFile(disk, path).toString('latin1') : undefined,
    );
  }

  private explaining<T>(verb: string, work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw new GroupFileError(`Cannot ${verb} ${this.path}: ${systemErrorText(error)}.`);
    }
  }
}

function format(content: Content): string {
  const { id, mark, promise, version } = content;
  const lines = [HEADER + version, `group ${seatText(content)}`, `promise ${promise}`];
  if (id !== undefined) lines.push(`id ${id}`);
  if (mark !== undefined)
    lines.push(`intact ${mark.file} ${mark.position.term} ${mark.position.offset}`);
  const text = `${lines.join('\n')}\n`;
  const checksum = crc32(Buffer.from(text), 0, text.length) >>> 0;
  return `${text}checksum ${checksum.toString(16)}\n`;
}

function parse(text: string): Content | undefined {
  const [, version, name, seat, size, promise, id, file, term, offset] = CONTENT.exec(text) ?? [];
  if (name === undefined) return undefined;
  const position = { term: Number(term), offset: Number(offset) };
  const content = {
    version: Number(version),
    name,
    seat: Number(seat),
    size: Number(size),
    promise: Number(promise),
    id,
    mark: file === undefined ? undefined : { file: file as Mark['file'], position },
  };
  return format(content) === text ? content : undefined;
}
