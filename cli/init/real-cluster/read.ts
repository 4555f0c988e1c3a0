/**
 * Reads the file of `orrery init --from`. Unlike the file that other commands restore, it is not validated as a
 * manifest: it may come from any release, and only a few fields of a few kinds are used.
 */

import * as v from 'valibot'
import { getErrorMessage } from '#actor-model/base/error-message'
import { isRecord } from '#base/collections/records'
import { parseYamlDocuments } from '#base/encoding/go-yaml'
import { isJson } from '#base/encoding/json'
import { requireValidYaml } from '#base/encoding/syntax-errors'
import { flattenList } from '#manifests/lists'
import { decodeText, readFileBytes, requireTextWithinLimits } from '../../common/encoding.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { readTextFile } from '../../common/text-file.ts'
import { isStandardInput, readStandardInput } from '../../input/manifests.ts'
import { registerUntrustedText } from '../../output/filter.ts'

const EXPORT_ADVICE = `Save the output of this command, with gatewayclasses added if your cluster has them:
  kubectl get nodes,ingressclasses,storageclasses,priorityclasses,crds,services -A -o yaml`

const text = v.exactOptional(v.string())
const flag = v.exactOptional(v.boolean())
const texts = v.nullish(v.record(v.string(), v.string()), {})
const amounts = v.nullish(v.record(v.string(), v.pipe(v.union([v.string(), v.number()]), v.transform(String))), {})
const metadata = v.object({ name: v.string(), creationTimestamp: v.nullish(v.string()), annotations: texts })

const nodeSchema = v.object({
  metadata: v.object({ name: v.string(), labels: texts }),
  spec: v.nullish(
    v.object({
      providerID: text,
      taints: v.nullish(v.array(v.object({ key: v.string(), value: text, effect: v.string() })), []),
    }),
    {},
  ),
  status: v.nullish(
    v.object({
      addresses: v.nullish(v.array(v.object({ address: v.string() })), []),
      allocatable: amounts,
      capacity: amounts,
      nodeInfo: v.nullish(v.object({ kubeletVersion: text }), {}),
    }),
    {},
  ),
})

/** The fields that are read, by kubectl's name for the kind. The schemas drop all others. */
const KINDS = {
  nodes: { kind: 'Node', group: '', schema: nodeSchema },
  ingressclasses: {
    kind: 'IngressClass',
    group: 'networking.k8s.io',
    schema: v.object({ metadata, spec: v.object({ controller: v.string() }) }),
  },
  storageclasses: {
    kind: 'StorageClass',
    group: 'storage.k8s.io',
    schema: v.object({
      metadata,
      provisioner: v.string(),
      volumeBindingMode: text,
      reclaimPolicy: text,
      allowVolumeExpansion: flag,
    }),
  },
  priorityclasses: {
    kind: 'PriorityClass',
    group: 'scheduling.k8s.io',
    schema: v.object({ metadata, value: v.number(), globalDefault: flag, preemptionPolicy: text }),
  },
  gatewayclasses: {
    kind: 'GatewayClass',
    group: 'gateway.networking.k8s.io',
    schema: v.object({ metadata, spec: v.object({ controllerName: v.string() }) }),
  },
  crds: {
    kind: 'CustomResourceDefinition',
    group: 'apiextensions.k8s.io',
    schema: v.object({ spec: v.object({ group: v.string() }) }),
  },
  services: {
    kind: 'Service',
    group: '',
    schema: v.object({ metadata: v.object({ name: v.string(), namespace: v.optional(v.string(), 'default') }) }),
  },
} as const

export type RealObjects = {
  readonly [Name in keyof typeof KINDS]: readonly v.InferOutput<(typeof KINDS)[Name]['schema']>[]
}
export type RealNode = RealObjects['nodes'][number]

/** Starts a CRD's schema in kubectl's YAML. */
const SCHEMA_KEY = /^( +)openAPIV3Schema:\r?$/

/** Schemas are nearly all of the file, and parsing them takes seconds. Their lines stay, so that errors have their place. */
function blankSchemas(yaml: string): string {
  let schemaIndent: string | undefined
  const lines = yaml.split('\n').map((line) => {
    if (schemaIndent !== undefined && (line.startsWith(`${schemaIndent} `) || line.trim() === '')) return ''
    schemaIndent = SCHEMA_KEY.exec(line)?.[1]
    return line
  })
  return lines.join('\n')
}

function parseDocuments(source: string): unknown[] {
  if (isJson(source)) return [JSON.parse(source)]
  const yaml = requireTextWithinLimits('the file', blankSchemas(source))
  return parseYamlDocuments(yaml).map((document) => {
    requireValidYaml(document, yaml)
    return document.toJS()
  })
}

function selectObjects(documents: readonly unknown[]): RealObjects {
  // kubectl writes the kind of a List after its items. A part of the items would be taken for the complete list.
  if (documents.some((each) => isRecord(each) && 'items' in each && !String(each['kind']).endsWith('List')))
    throw new Error('the list is cut off')
  const items = documents.flatMap(flattenList).filter(isRecord)
  const entries = Object.entries(KINDS).map(([name, { kind, group, schema }]) => {
    const own = items.filter((each) => each['kind'] === kind && getGroup(String(each['apiVersion'])) === group)
    const parsed = own.map((item, i) => {
      const { success, output, issues } = v.safeParse(schema, item)
      if (!success) throw new Error(`${kind} number ${i + 1}: ${v.getDotPath(issues[0])} is missing or malformed`)
      return output
    })
    return [name, parsed]
  })
  if (entries.every(([, parsed]) => parsed?.length === 0))
    throw new Error('it has no object of the kinds that are read')
  return Object.fromEntries(entries)
}

const getGroup = (apiVersion: string): string => apiVersion.split('/').at(-2) ?? ''

/** @throws {InvalidInputError} When the file is unreadable or malformed, or has none of the kinds. */
export function readRealObjects(file: string): RealObjects {
  const source = isStandardInput(file)
    ? readStandardInput()
    : readTextFile(file, (path) => decodeText(readFileBytes(path)))
  try {
    const objects = selectObjects(parseDocuments(source))
    registerUntrustedText(objects)
    return objects
  } catch (error) {
    throw new InvalidInputError(`--from ${file}: ${getErrorMessage(error).replace(/\.$/, '')}. ${EXPORT_ADVICE}`)
  }
}

/** Lists the kinds of which the file has no object, by kubectl's names. */
export const listLackingKinds = (objects: RealObjects): string[] =>
  Object.entries(objects).flatMap(([name, { length }]) => (length === 0 ? name : []))
