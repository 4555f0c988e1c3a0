/**
 * Finds the items of a `List`, or of a typed list such as a `PodList`. As in apimachinery's `decodeToList`, an item with
 * neither a kind nor an apiVersion has those of its typed list, which is how the API server writes them.
 */
import { isMap, isScalar, isSeq, type Node, Pair, Scalar, YAMLMap } from 'yaml'
import { isRecord } from '#base/collections/records'
import { getYamlString } from './problems.ts'

const isListKind = (kind: unknown): kind is string => typeof kind === 'string' && kind.endsWith('List')
const getItemKind = (listKind: string): string => listKind.slice(0, -'List'.length)

/** Returns the objects in a list and in the lists that it contains. Any other value is its own only item. */
export function flattenList(value: unknown): unknown[] {
  if (!isRecord(value)) return [value]
  const { apiVersion, kind, items } = value
  if (!isListKind(kind) || (items !== null && !Array.isArray(items))) return [value]
  return (items ?? []).flatMap((item: unknown) => {
    const lacksType = isRecord(item) && !item['kind'] && !item['apiVersion']
    return flattenList(lacksType ? { ...item, apiVersion, kind: getItemKind(kind) } : item)
  })
}

/** Returns the direct items of a list, or undefined if the map is no list. */
export function findItemNodes(list: YAMLMap): Node[] | undefined {
  const kind = getYamlString(list, 'kind')
  if (!isListKind(kind)) return undefined
  const items = list.get('items', true)
  if (isScalar(items) && items.value === null) return []
  if (!isSeq(items)) return undefined
  const type = { apiVersion: getYamlString(list, 'apiVersion'), kind: getItemKind(kind) }
  const typeEntries = Object.entries(type).map(([key, value]) => new Pair(new Scalar(key), new Scalar(value)))
  return (items.items as Node[]).map((item) => {
    if (!isMap(item) || item.has('kind') || item.has('apiVersion') || type.kind === '') return item
    return Object.assign(new YAMLMap(), { items: [...typeEntries, ...item.items], range: item.range })
  })
}
