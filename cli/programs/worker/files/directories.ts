/**
 * Lists the directories of a simulated container for the user's program, in the three forms that `node:fs` expects from
 * Node's C++: for `readdir`, for a recursive `readdir`, and for `opendir`.
 */
import { posix } from 'node:path'
import { createSystemCall, encodeName, type PathArgument, toText } from './requests.ts'
import { type Existing, listChildren, locate } from './tree.ts'

type Encoding = Parameters<typeof encodeName>[1]

/** The values of libuv's `uv_dirent_type_t`. */
const DIRENT_TYPES = { file: 1, directory: 2, link: 3, device: 6 }

const getName = ({ path }: Existing, encoding: Encoding) => encodeName(posix.basename(path), encoding)
const getType = ({ entry }: Existing): number => DIRENT_TYPES[entry.kind]

export function readDirectory(path: PathArgument, encoding: Encoding, hasTypes: boolean): unknown[] {
  const children = listChildren(locate(path))
  const names = children.map((child) => getName(child, encoding))
  return hasTypes ? [names, children.map(getType)] : names
}

/** With types, the result is what `getRecursiveDirents` in Node's lib/internal/fs/utils.js takes. */
export function readDirectoryTree(path: PathArgument, encoding: Encoding, hasTypes: boolean): unknown[] {
  const folders = ['']
  const counts: number[] = []
  const names: unknown[] = []
  const types: number[] = []
  for (const folder of folders) {
    const children = listChildren(locate(posix.join(toText(path), folder)))
    counts.push(children.length)
    for (const child of children) {
      const relativePath = posix.join(folder, posix.basename(child.path))
      names.push(hasTypes ? getName(child, encoding) : encodeName(relativePath, encoding))
      types.push(getType(child))
      if (locate(child.path).entry?.kind === 'directory') folders.push(relativePath)
    }
  }
  return hasTypes ? [names, types, counts, folders] : names
}

/** Returns a stand-in for the binding's `DirHandle`. */
export function openDirectory(path: PathArgument) {
  const remaining = listChildren(locate(path))
  const read = (encoding: Encoding, count: number): unknown[] | null => {
    if (remaining.length === 0) return null
    return remaining.splice(0, count).flatMap((child) => [getName(child, encoding), getType(child)])
  }
  return { read: createSystemCall('readdir', read), close: createSystemCall('closedir', () => undefined) }
}
