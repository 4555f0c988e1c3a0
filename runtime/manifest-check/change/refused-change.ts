/** Names the change that the API server has refused, so that a suppression of the refusal excuses no later change. */

import { type FieldChange, listFieldChanges } from '#base/collections/field-changes'
import { hashRevisionData } from '#client/controller/revision-hash'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import type { Observation } from '../observation/observation.ts'

const MAX_LENGTH = 160

/** An error names the item of a list by its index, and a change names it by its key. */
const omitItems = (path: string): string => path.replaceAll(/\[[^\]]*\]/g, '')

function isRelated(path: string, field: string): boolean {
  const [a, b] = [`${omitItems(path)}.`, `${omitItems(field)}.`]
  return a.startsWith(b) || b.startsWith(a)
}

/**
 * Returns a text such as `spec.selector.matchLabels.tier=web`, or undefined outside an upgrade.
 *
 * @param fields The fields that the error names.
 */
export function describeRefusedChange(
  { before }: Observation,
  id: string,
  fields: readonly string[],
): string | undefined {
  const [old, wanted] = [before, before.upgradesTo].map(
    (version) => version?.manifests.find(({ object }) => getId(object) === id)?.object,
  )
  if (old === undefined || wanted === undefined) return undefined
  const all = listFieldChanges(old, wanted)
  const related = all.filter(({ path }) => fields.some((field) => isRelated(path, field)))
  const describe = ({ path, after }: FieldChange): string => {
    if (after === undefined || after === null) return `${path} removed`
    if (wanted.kind === 'Secret' && /^(data|stringData)\b/.test(path)) return `${path} changed`
    return `${path}=${typeof after === 'string' ? after : JSON.stringify(after)}`
  }
  const text = getRedactor(before.cluster).redactText((related.length > 0 ? related : all).map(describe).join(', '))
  if (text.length <= MAX_LENGTH) return text || undefined
  return `${text.slice(0, MAX_LENGTH)}… (${hashRevisionData({ text }, 0).toString(16)})`
}
