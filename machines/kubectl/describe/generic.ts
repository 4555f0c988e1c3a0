/** Describes an object field by field, as kubectl does for custom resources (`printUnstructuredContent`). */
import { isRecord } from '#base/collections/records'
import { capitalize } from '#base/encoding/capitalize'
import { formatGoValue } from '#base/encoding/go-format'
import type { ApiObject } from '#protocol/objects'
import { describeMetadata, field, indent, type Lines, sortEntries } from './layout.ts'

const ACRONYMS = ['API', 'URL', 'UID', 'OSB', 'GUID']

export function describeGeneric(object: ApiObject): Lines {
  const {
    name,
    namespace,
    labels: _labels,
    annotations: _annotations,
    managedFields: _fields,
    ...metadata
  } = object.metadata
  return [
    field('Name', name),
    field('Namespace', namespace),
    describeMetadata(object),
    describeContent({ ...object, metadata }),
  ]
}

export function describeContent(content: object): Lines {
  return sortEntries(content as Record<string, unknown>).map(([key, value]) => {
    const title = toTitle(key)
    if (!isRecord(value) && !Array.isArray(value)) return value !== undefined && field(title, formatGoValue(value))
    const items = [value].flat().map((item) => (isRecord(item) ? describeContent(item) : formatGoValue(item)))
    return [`${title}:`, indent(items)]
  })
}

/** Returns `API Version` for `apiVersion` (`smartLabelFor`). */
function toTitle(key: string): string {
  if (/[^a-z-]/i.test(key)) return key
  const words = key.match(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+|-+/g) ?? []
  const formatWord = (word: string) => ACRONYMS.find((each) => each === word.toUpperCase()) ?? capitalize(word)
  return words.map(formatWord).join(' ')
}
