/**
 * Translates between the real name of the test's namespace and its alias, which is `default` or the cluster option
 * `namespace`. The alias is a common word, so it is replaced only where it means a namespace. The real name is random,
 * so it is replaced everywhere. The comments in this file assume the alias `default`.
 */
import { isUtf8 } from 'node:buffer'
import { mapValues } from '#actor-model/base/collections'
import { isRecord } from '#base/collections/records'
import type { NamespaceNames } from './protocol.ts'

const NAME_LABEL = 'kubernetes.io/metadata.name'
/** Helm adopts an existing object only if this annotation names the release's namespace. */
const RELEASE_NAMESPACE_ANNOTATION = 'meta.helm.sh/release-namespace'
const LABEL_MAPS = ['labels', 'matchLabels', 'selector', 'nodeSelector']
/** The user chooses the keys of these maps, so a key `namespace` means nothing. */
const DATA_MAPS = ['stringData', 'annotations', 'parameters', 'volumeAttributes', 'options']

/** The Service `kubernetes` exists only in the real `default`. */
const toHostSuffix = (alias: string): string => String.raw`${alias}(?<!(?<![\w-])kubernetes\.default)`

/** The name of a namespace has no character that is special in a pattern. */
const matchReferences = (alias: string): RegExp =>
  new RegExp(
    [
      // web.default.svc and 10-0-0-1.default.pod.cluster.local
      String.raw`(?<=\.)${toHostSuffix(alias)}(?=\.(?:svc|pod\.cluster)(?![\w-]))`,
      // A search domain.
      String.raw`(?<![\w.-])${alias}(?=\.svc\.cluster\.local)`,
      // A bare `web.default` may be a file or a property, so it is renamed only as the host of a URL.
      String.raw`${toHostSuffix(alias)}(?<=://(?:[^\s/]*@)?[\w.-]+\.${alias})(?![\w.@-])`,
      String.raw`(?<=system:serviceaccounts?:)${alias}(?![\w-])`,
      String.raw`(?<=${RELEASE_NAMESPACE_ANNOTATION}=)${alias}(?![\w-])`,
    ].join('|'),
    'g',
  )

/** Renames the host names and the user names of ServiceAccounts in any text. */
export function renameInText(text: string, { namespace, alias }: NamespaceNames): string {
  return text.includes(alias) ? text.replace(matchReferences(alias), namespace) : text
}

/**
 * Returns `web` for each `web.default` that is left in the strings of a renamed value, also in base64. connect.ts
 * refuses such a text if the test has a Service of that name.
 */
export function listAmbiguousHosts(value: unknown, alias: string): string[] {
  if (typeof value !== 'string') return Object.values(value ?? {}).flatMap((each) => listAmbiguousHosts(each, alias))
  const host = new RegExp(String.raw`(?<![\w/-])[a-z][a-z\d-]*(?=\.${toHostSuffix(alias)}(?![\w.-]))`, 'g')
  // Any run of base64's characters may be encoded text. A longer run than 4,000 characters is decoded in pieces.
  const encoded = value.match(/[A-Za-z\d+/]{12,4000}/g) ?? []
  const decoded = encoded.map((word) => Buffer.from(word, 'base64').toString())
  // In JSON, the letter of an escaped line break would become a part of the name.
  return [value.replace(/\\[nt]/g, ' '), ...decoded].flatMap((text) => text.match(host) ?? [])
}

/** Renames the value of a comparison such as `metadata.namespace=default` or `{.metadata.namespace}=default`. */
export function renameInComparison(text: string, { namespace, alias }: NamespaceNames): string {
  const comparison = String.raw`(?:metadata|involvedObject|regarding|Ref)\.namespace\}?'? ?[!=]?= ?["']?`
  return text.replace(new RegExp(String.raw`(?<=${comparison})${alias}(?![\w.-])`, 'g'), namespace)
}

/**
 * Returns a copy of an object, a list or a patch that refers to the real namespace in place of its alias.
 *
 * @param path The keys that lead to `value`, without the indexes of arrays.
 */
export function renameInValue(value: unknown, names: NamespaceNames, path: readonly string[] = []): unknown {
  if (typeof value === 'string') return renameField(value, names, path)
  if (Array.isArray(value)) return value.map((item) => renameInValue(item, names, path))
  if (!isRecord(value)) return value
  const renameChild = (key: string, child: unknown): unknown => {
    const isPatchValue = path.length === 0 && key === 'value' && 'op' in value
    if (isPatchValue) return renameInValue(child, names, splitPointer(String(value['path'])))
    if (key === 'values' && value['key'] === NAME_LABEL) return renameInValue(child, names, [NAME_LABEL])
    return renameInValue(child, names, [...path, key])
  }
  return mapValues(value, (child, key) => renameChild(key, child))
}

const splitPointer = (pointer: string): string[] =>
  pointer
    .split('/')
    .filter((key) => !/^(?:\d*|-)$/.test(key))
    .map((key) => key.replaceAll('~1', '/'))

function renameField(text: string, names: NamespaceNames, path: readonly string[]): string {
  const key = path.at(-1) ?? ''
  const parent = path.at(-2) ?? ''
  if ([NAME_LABEL, RELEASE_NAMESPACE_ANNOTATION].includes(key) && text === names.alias) return names.namespace
  if (LABEL_MAPS.includes(parent)) return text
  const rename = (entry: string): string => renameInText(entry, names)
  // A patch has no kind, so any `data` may be that of a Secret.
  if (parent === 'data') return rename(mapBase64(text, rename))
  if (DATA_MAPS.includes(parent)) return rename(text)
  const namesNamespace = /^namespaces?$|[a-z]Namespaces?$/.test(key)
  if (namesNamespace && text === names.alias) return names.namespace
  return rename(text)
}

/** Changes encoded text. Binary data, and text that does not change, keep their exact encoding. */
function mapBase64(encoded: string, change: (text: string) => string): string {
  const bytes = Buffer.from(encoded, 'base64')
  if (!isUtf8(bytes) || bytes.toString('base64') !== encoded) return encoded
  return Buffer.from(change(bytes.toString())).toString('base64')
}

/** Restores the alias in output or JSON from the cluster, including the base64 of Secrets. */
export function restoreNamespace(text: string, names: NamespaceNames): string {
  const restore = (part: string): string => part.replaceAll(names.namespace, names.alias)
  // A word next to a dot may be a part of a token, whose signature must stay valid. A Secret holds at most 1 MiB, which
  // is less than 1,500,000 characters in base64.
  return restore(text).replace(/(?<![\w+/.-])[A-Za-z\d+/]{20,1500000}={0,2}(?![\w+/.=-])/g, (word) =>
    mapBase64(word, restore),
  )
}
