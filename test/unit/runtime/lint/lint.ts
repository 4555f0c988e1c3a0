/** Runs a lint rule on manifests, without a cluster. */
import { applyDefaults } from '#api/defaults/defaults'
import { findResourceByKind } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import { readLocatedManifests } from '#runtime/cluster/install/read-manifests'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { createHistoryView } from '#runtime/lint/history-view'
import { LINT_RULES } from '#runtime/lint/index'
import type { LintRule, Problem } from '#runtime/lint/rule'
import type { ManifestView } from '#runtime/lint/view'
import { profile } from '#test/support/profile'
import { OPTIONS, toHistory } from './references/fixtures.ts'

function toStored(object: ApiObject): ApiObject {
  const resource = findResourceByKind(profile, object.apiVersion, object.kind)
  return resource === undefined ? object : applyDefaults(resource, object)
}

/** Of several documents for one object, the last is its present version. */
export function createView(yaml: string): ManifestView {
  const manifests = yaml.split(/^---$/m).flatMap((document) => readLocatedManifests(document, profile, {}))
  const objects = manifests.map(({ object }) => toStored(object))
  const view = createHistoryView(toHistory(objects), OPTIONS)
  const last = [...new Map(objects.map((object) => [getId(object), object])).values()]
  return { ...view, manifests, objects: last, stored: last, formatValue: ({ value }) => value }
}

export function findRule(id: string): LintRule {
  const rule = Object.values(LINT_RULES)
    .flat()
    .find((each) => each.id === id)
  if (rule === undefined) throw new Error(`No module in runtime/lint/index.ts exports the rule ${id}.`)
  return rule
}

/** Returns the problems that the rule with this ID finds in the YAML documents. */
export const lint = (id: string, ...documents: string[]): Problem[] =>
  findRule(id).detect(createView(documents.join('\n---\n')))

export const listDetails = (id: string, ...documents: string[]) => lint(id, ...documents).map(({ detail }) => detail)

/**
 * Returns a Deployment whose pods have the label `app: NAME`. The arguments are further fields in YAML's flow style.
 *
 * @example
 * deployment('web', 'image: shop/web:1, args: [serve]', 'hostNetwork: true')
 */
export const deployment = (name: string, container = 'image: shop/web:1', pod = ''): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec: { containers: [{ name: main, ${container} }], ${pod} }`

/** Returns an object of the core API, such as a Service, with further fields in YAML's flow style. */
export const core = (kind: string, name: string, fields = ''): string =>
  `{ apiVersion: v1, kind: ${kind}, metadata: { name: ${name} }, ${fields} }`
