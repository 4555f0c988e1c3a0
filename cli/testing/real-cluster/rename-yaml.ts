/**
 * Renames the namespace in the YAML or JSON text that a test sends to a real cluster. The test calls its namespace by
 * an alias, usually `default`, and the real name is random. So `namespace: default` becomes, for example,
 * `namespace: "orrery-3f9a01c2de"`. rename.ts decides which strings change, and this file edits them in the text.
 */
import { type Document, isAlias, isMap, isScalar, isSeq } from 'yaml'
import { mapValues } from '#actor-model/base/collections'
import { isRecord } from '#base/collections/records'
import { parseYamlDocuments } from '#base/encoding/go-yaml'
import type { NamespaceNames } from './protocol.ts'
import { requireOwnNamespace } from './refusals.ts'
import { renameInValue } from './rename.ts'

interface Edit {
  readonly start: number
  readonly end: number
  readonly value: string
}

/**
 * Replaces only the strings that change. Printing the documents again could alter what kubectl's YAML 1.1 parser makes
 * of the rest, such as `0644`, `yes` or a large integer. Malformed text is left for kubectl to report.
 *
 * @throws {RealClusterError} When an object is in another namespace.
 */
export function renameInYaml(text: string, names: NamespaceNames): string {
  const edits = parseYamlDocuments(text).flatMap((document) => {
    const value = readDocument(document)
    checkNamespaces(value, names.alias)
    return listEdits(document.written, renameInValue(value, names), names)
  })
  let result = text
  for (const { start, end, value } of edits.reverse()) {
    // The range of a block scalar includes its last line break.
    const lineBreak = text[end - 1] === '\n' ? '\n' : ''
    result = result.slice(0, start) + JSON.stringify(value) + lineBreak + result.slice(end)
  }
  return result
}

/** Returns undefined for a malformed document. */
export function readDocument(document: Document): unknown {
  return document.errors.length > 0 ? undefined : document.toJS()
}

/** The server would refuse such an object too, but only after kubectl has applied the others. */
function checkNamespaces(value: unknown, alias: string): void {
  if (!isRecord(value)) return
  const { kind, metadata, items } = value
  if (isRecord(metadata) && typeof metadata['namespace'] === 'string') {
    // A patch has neither a kind nor a name.
    const subject = kind && metadata['name'] ? `${kind} "${metadata['name']}"` : 'An object'
    requireOwnNamespace(subject, metadata['namespace'], alias)
  }
  if (Array.isArray(items)) for (const item of items) checkNamespaces(item, alias)
}

function listEdits(node: unknown, value: unknown, names: NamespaceNames): Edit[] {
  if (isSeq(node) && Array.isArray(value)) return node.items.flatMap((item, i) => listEdits(item, value[i], names))
  if (isMap(node) && isRecord(value))
    return node.items.flatMap((pair) => {
      const key = String(pair.key)
      if (key !== '<<' || key in value) return listEdits(pair.value, value[key], names)
      const mergedMaps = isSeq(pair.value) ? pair.value.items : [pair.value]
      const inherited = mapValues(value, (child, name) => (node.has(name) ? undefined : child))
      return mergedMaps.flatMap((merged) => listEdits(merged, inherited, names))
    })
  if (typeof value !== 'string' || !(isAlias(node) || isScalar(node)) || !node.range) return []
  if (isScalar(node) && (typeof node.value !== 'string' || node.value === value)) return []
  // An alias and its anchor may be renamed differently, so an alias that is concerned is written out.
  if (isAlias(node) && !value.includes(names.alias) && !value.includes(names.namespace)) return []
  return [{ start: node.range[0], end: node.range[1], value }]
}
