/**
 * Where a key is in a tree, or would be. The finger stays where it was put last: who reads a value mostly goes on to
 * replace it, and the way there is not looked for again.
 */
import { likelyPlace, placeAmong } from './heads.ts'
import type { Leaf, Node } from './nodes.ts'

export interface Finger {
  /** The place in each node from the root down; in the leaf that of the key, or of the first behind it. */
  readonly places: Uint8Array
  readonly isThere: boolean
  readonly value: unknown
}

/** No memory holds a deeper tree. */
const DEEPEST = 32
const finger = {
  root: undefined as unknown,
  key: '',
  places: new Uint8Array(DEEPEST),
  isThere: false,
  value: undefined as unknown,
}

/** @returns one object for all, good until it is asked for again */
export function fingerAt<V>(root: Node<V>, key: string): Finger {
  if (root === finger.root && key === finger.key) return finger
  if (root.heads.length === 0 || !isFoundByHeads(root, key)) findByKeys(root, key)
  finger.root = root
  finger.key = key
  return finger
}

function findByKeys<V>(root: Node<V>, key: string): void {
  let node = root
  let depth = 0
  for (; !node.leaf; depth++) {
    const place = placeAmong(node.keys, key, 1, node.keys.length)
    finger.places[depth] = place
    node = node.nodes[place] as Node<V>
  }
  rest(node, depth, placeAmong(node.keys, key, 0, node.keys.length), key)
}

/** Heads may mislead: where they lead is right when the key is there, or its neighbours on both sides are. */
function isFoundByHeads<V>(root: Node<V>, key: string): boolean {
  let node = root
  let depth = 0
  for (; !node.leaf; depth++) {
    const place = likelyPlace(node, key)
    finger.places[depth] = place
    node = node.nodes[place] as Node<V>
  }
  const place = likelyPlace(node, key)
  rest(node, depth, place, key)
  if (finger.isThere) return true
  const next = place + 1 < node.keys.length ? node.keys[place + 1] : nextLeast(root)
  return (node.keys[place] as string) < key && (next === undefined || key < next)
}

/** With what the leaf behind the finger's begins; undefined when there is none. */
function nextLeast<V>(node: Node<V>, depth = 0): string | undefined {
  if (node.leaf) return undefined
  const place = finger.places[depth] as number
  return nextLeast(node.nodes[place] as Node<V>, depth + 1) ?? node.keys[place + 1]
}

/** @param place of the last key that is not above it; -1 when there is none */
function rest<V>({ keys, values }: Leaf<V>, depth: number, place: number, key: string): void {
  const isThere = place >= 0 && keys[place] === key
  finger.isThere = isThere
  finger.value = isThere ? values[place] : undefined
  finger.places[depth] = isThere ? place : place + 1
}
