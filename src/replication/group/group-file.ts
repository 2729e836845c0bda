/**
 * group.conf, in which a member keeps its promise. It is created with the first promise, and replaced
 * atomically with each later one.
 *
 *     respd-group 1             the format's version
 *     group orders 2 3          the value of `synchronous-group`
 *     promise 7
 *     checksum 5d1f09c2         the CRC-32 of the lines above
 */
import { join } from 'node:path';
import { crc32 } from '../../formats/crc32.js';
import type { Disk } from '../../formats/disk.js';
import { readSmallFile, replaceSmallFile } from '../../formats/small-file.js';
import type { Config } from '../../server/api/config.js';
import { type GroupSeat, seatText } from '../../server/config/types/group.js';
import { systemErrorText } from '../../text/system-error.js';

export const GROUP_FILE = 'group.conf';

const HEADER = 'respd-group ';
const CONTENT = /^respd-group 1\ngroup (\S+) (\d) (\d)\npromise (\d+)\n/;
const DELETION = 'Delete it only if both other members are intact: this one then counts as new.';

/** group.conf cannot be used. The message has the cause and the cure. */
export class GroupFileError extends Error {}

export class GroupFile {
  constructor(
    private readonly disk: Disk,
    private readonly config: Config,
  ) {}

  private get path(): string {
    return join(this.config.values.dir, GROUP_FILE);
  }

  /**
   * The promise made in this group: 0 if there is no file, or if it is from a group of another name.
   * @throws GroupFileError
   */
  promiseIn(group: GroupSeat): number {
    const text = this.read();
    if (text === undefined) return 0;
    const saved = parse(text);
    if (saved === undefined)
      throw new GroupFileError(`${this.path} is damaged, or from a later release. ${DELETION}`);
    if (saved.name !== group.name) return 0;
    if (seatText(saved) === seatText(group)) return saved.promise;
    throw new GroupFileError(
      `${this.path} belongs to 'synchronous-group ${seatText(saved)}', but this server has ` +
        `'${seatText(group)}'. Each member needs its own dir, and keeps its seat and size. ` +
        'Correct the directive, or if these files are a copy, start with an empty dir.',
    );
  }

  /** For a server without the directive. @throws GroupFileError if the file is a member's */
  expectNoMember(): void {
    const text = this.read();
    // Another program may use the same name.
    if (!text?.startsWith(HEADER)) return;
    const saved = parse(text);
    throw new GroupFileError(
      `${this.path} shows that this server is a member of a synchronous group, but it has no ` +
        `synchronous-group. To stay a member, add 'synchronous-group ${saved ? seatText(saved) : 'NAME SEAT SIZE'}' ` +
        'to its configuration. To leave the group, delete that file.',
    );
  }

  /** @throws GroupFileError */
  save(group: GroupSeat, promise: number): void {
    const { config, disk, path } = this;
    // Two members may have been started in one directory.
    this.promiseIn(group);
    this.explaining('write', () => {
      replaceSmallFile(disk, path, Buffer.from(format(group, promise)));
      disk.syncFolder(config.values.dir);
    });
  }

  /** @throws GroupFileError */
  remove(): void {
    const { config, disk, path } = this;
    this.explaining('delete', () => {
      if (!disk.isFile(path)) return;
      disk.remove(path);
      disk.syncFolder(config.values.dir);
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

function format(group: GroupSeat, promise: number): string {
  const text = `${HEADER}1\ngroup ${seatText(group)}\npromise ${promise}\n`;
  const checksum = crc32(Buffer.from(text), 0, text.length) >>> 0;
  return `${text}checksum ${checksum.toString(16)}\n`;
}

function parse(text: string): (GroupSeat & { readonly promise: number }) | undefined {
  const [, name, seat, size, promise] = CONTENT.exec(text) ?? [];
  if (name === undefined) return undefined;
  const saved = { name, seat: Number(seat), size: Number(size), promise: Number(promise) };
  return format(saved, saved.promise) === text ? saved : undefined;
}
