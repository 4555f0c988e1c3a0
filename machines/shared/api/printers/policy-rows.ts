/** Table rows for ResourceQuotas, PriorityClasses, RuntimeClasses, webhook configurations and admission policies. */

import { compareKeys } from '#base/collections/compare'
import { getOwnProperty } from '#base/collections/own-property'
import type { admission, core, meta, runtimes, scheduling } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell, TableColumnDefinition } from './table.ts'

/** Quota resources that start with `limits.` go in the LIMIT column, and all others in REQUEST. */
export function printResourceQuota(
  { metadata, status }: core.ResourceQuota,
  now: number,
  columns: readonly TableColumnDefinition[],
): readonly TableCell[] {
  const hardLimits = Object.entries(status?.hard ?? {}).sort(compareKeys)
  const formatUsage = (isLimitColumn: boolean): string =>
    hardLimits
      .filter(([name]) => name.startsWith('limits.') === isLimitColumn)
      .map(([name, hard]) => `${name}: ${getOwnProperty(status?.used, name) ?? '0'}/${hard}`)
      .join(', ')
  const cells: Readonly<Record<string, string>> = {
    Name: metadata?.name ?? '',
    Age: formatAge(metadata?.creationTimestamp, now),
    Request: formatUsage(false),
    Limit: formatUsage(true),
  }
  // The order of the columns depends on the release.
  return columns.map(({ name }) => cells[name] ?? '')
}

export function printPriorityClass({ metadata, ...rest }: scheduling.PriorityClass, now: number): readonly TableCell[] {
  const { value, globalDefault = false, preemptionPolicy = '' } = rest
  return [metadata?.name ?? '', value, globalDefault, formatAge(metadata?.creationTimestamp, now), preemptionPolicy]
}

export const printRuntimeClass = ({ metadata, handler }: runtimes.RuntimeClass, now: number): readonly TableCell[] => [
  metadata?.name ?? '',
  handler,
  formatAge(metadata?.creationTimestamp, now),
]

/** Returns the table cells of a mutating or validating webhook configuration. */
export function printWebhookConfiguration(
  { metadata, webhooks = [] }: admission.MutatingWebhookConfiguration,
  now: number,
) {
  return [metadata?.name ?? '', webhooks.length, formatAge(metadata?.creationTimestamp, now)]
}

interface AdmissionPolicy {
  readonly metadata?: meta.ObjectMeta
  readonly spec?: admission.ValidatingAdmissionPolicySpec & admission.MutatingAdmissionPolicySpec
}
export function printAdmissionPolicy({ metadata, spec }: AdmissionPolicy, now: number): readonly TableCell[] {
  const { paramKind: kind, validations, mutations } = spec ?? {}
  const parameters = kind === undefined ? '<unset>' : `${kind.apiVersion}/${kind.kind}`
  return [
    metadata?.name ?? '',
    (validations ?? mutations)?.length ?? 0,
    parameters,
    formatAge(metadata?.creationTimestamp, now),
  ]
}

type Binding = admission.ValidatingAdmissionPolicyBinding
export function printAdmissionPolicyBinding({ metadata, spec }: Binding, now: number): readonly TableCell[] {
  const { name, namespace } = spec?.paramRef ?? {}
  const parameters = name === undefined ? '<unset>' : `${namespace ?? '*'}/${name}`
  return [metadata?.name ?? '', spec?.policyName ?? '', parameters, formatAge(metadata?.creationTimestamp, now)]
}
