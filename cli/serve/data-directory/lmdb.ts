/**
 * Reads the database of a data directory of format 1, which the npm package `lmdb` wrote on a 64-bit, little-endian host.
 *
 * The file is a B+ tree of pages. The first two pages each name a root, and the later transaction counts. A page has a
 * header, and then the offsets of its nodes. A node of a branch page names a child page. A node of a leaf page has a
 * key, and then its value, or the number of the first overflow page if the value is large. The names below are those
 * of LMDB's mdb.c.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'

const MDB_MAGIC = 0xbeefc0de
/** The root of an empty tree. */
const P_INVALID = 2n ** 64n - 1n
const P_BRANCH = 1
const F_BIGDATA = 1
/** The offsets of the fields of `MDB_page`, `MDB_node` and `MDB_meta`. Those of `MDB_meta` count from its page. */
const PAGE = { flags: 18, offsetBytes: 20, body: 24 }
const NODE = { valueBytes: 0, flags: 4, keyBytes: 6, key: 8 }
const META = { magic: 24, pageBytes: 48, root: 136, transaction: 152, end: 160 }
/** In a branch page, the child's number takes the place of `valueBytes` and `flags`. */
const CHILD_NUMBER_BYTES = 6

type ReadBytes = (position: number, length: number) => Buffer

/**
 * Returns the values by key. LMDB has no checksums, so damage may also give wrong values.
 *
 * @throws {RangeError} When the structure of the file is damaged.
 */
export function readLmdbFile(path: string): Map<string, string> {
  const descriptor = openSync(path, 'r')
  try {
    return readTree(createReader(descriptor))
  } finally {
    closeSync(descriptor)
  }
}

function createReader(descriptor: number): ReadBytes {
  const { size } = fstatSync(descriptor)
  // No byte of a sound file is read twice, so this limit ends a cycle of pages.
  let unreadBytes = size
  return (position, length) => {
    unreadBytes -= length
    if (unreadBytes < 0 || position + length > size) throw new RangeError('A page lies outside the file.')
    const bytes = Buffer.alloc(length)
    readSync(descriptor, bytes, 0, length, position)
    return bytes
  }
}

function readLatestMeta(read: ReadBytes): Buffer {
  const first = read(0, META.end)
  const second = read(first.readUInt32LE(META.pageBytes), META.end)
  if ([first, second].some((meta) => meta.readUInt32LE(META.magic) !== MDB_MAGIC))
    throw new RangeError('The file is no LMDB database.')
  const lead = first.readBigUInt64LE(META.transaction) - second.readBigUInt64LE(META.transaction)
  // The two pages take turns. Damage to either number could select the earlier state, whose checksum is right too.
  if (lead < -1n || lead > 1n) throw new RangeError('The transactions of the meta pages are not consecutive.')
  return lead >= 0n ? first : second
}

function readTree(read: ReadBytes): Map<string, string> {
  const meta = readLatestMeta(read)
  const pageBytes = meta.readUInt32LE(META.pageBytes)
  const root = meta.readBigUInt64LE(META.root)
  const values = new Map<string, string>()
  // The loop also visits the pages that it appends. All leaves have the same depth, so the keys come in their order.
  const pageNumbers = root === P_INVALID ? [] : [Number(root)]
  for (const pageNumber of pageNumbers) {
    const page = read(pageNumber * pageBytes, pageBytes)
    const isBranch = (page.readUInt16LE(PAGE.flags) & P_BRANCH) !== 0
    for (const node of listNodes(page)) {
      if (isBranch) pageNumbers.push(node.readUIntLE(0, CHILD_NUMBER_BYTES))
      else values.set(...readLeafNode(node, read, pageBytes))
    }
  }
  return values
}

/** Returns the bytes from the start of each node to the end of the page. */
function listNodes(page: Buffer): Buffer[] {
  const body = page.subarray(PAGE.body)
  const count = page.readUInt16LE(PAGE.offsetBytes) / Uint16Array.BYTES_PER_ELEMENT
  return Array.from({ length: count }, (_, i) => body.subarray(body.readUInt16LE(i * Uint16Array.BYTES_PER_ELEMENT)))
}

function readLeafNode(node: Buffer, read: ReadBytes, pageBytes: number): [key: string, value: string] {
  const keyEnd = NODE.key + node.readUInt16LE(NODE.keyBytes)
  const key = node.toString('utf8', NODE.key, keyEnd)
  const valueBytes = node.readUInt32LE(NODE.valueBytes)
  const hasOverflowPages = (node.readUInt16LE(NODE.flags) & F_BIGDATA) !== 0
  if (!hasOverflowPages) return [key, node.toString('utf8', keyEnd, keyEnd + valueBytes)]
  const firstPage = Number(node.readBigUInt64LE(keyEnd))
  return [key, read(firstPage * pageBytes + PAGE.body, valueBytes).toString()]
}
