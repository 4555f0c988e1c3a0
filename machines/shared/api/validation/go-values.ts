/** Formats values like Go's `%#v`, because some API error messages include whole structs. */

import { compareKeys } from '#base/collections/compare'
import type { core, LabelSelector, OwnerReference } from '#protocol/objects'
import { parseQuantity } from '../meta/quantity.ts'
import { GoLiteral } from './field-errors.ts'

const quote = (text: string): string => JSON.stringify(text)

/** Formats a map as `map[string]string{"a":"b"}`, sorted by key. */
export function formatGoStringMap(map: Readonly<Record<string, string>> | undefined): string {
  const entries = Object.entries(map ?? {}).sort(compareKeys)
  if (map === undefined || entries.length === 0) return 'map[string]string(nil)'
  return `map[string]string{${entries.map(([key, value]) => `${quote(key)}:${quote(value)}`).join(', ')}}`
}
export const toGoStringMap = (map: Readonly<Record<string, string>> | undefined): GoLiteral =>
  new GoLiteral(formatGoStringMap(map))

/** Formats a list as `[]string{"a", "b"}`. */
export const formatGoStringSlice = (list: readonly string[] | undefined): string =>
  list === undefined || list.length === 0 ? '[]string(nil)' : `[]string{${list.map(quote).join(', ')}}`
export const toGoStringSlice = (list: readonly string[] | undefined): GoLiteral =>
  new GoLiteral(formatGoStringSlice(list))
/** Formats a slice of a named Go type, such as `[]core.FinalizerName{"a"}`. */
export const toGoTypedSlice = (type: string, list: readonly string[]): GoLiteral =>
  new GoLiteral(`[]${type}{${list.map(quote).join(', ')}}`)

export function toGoLabelSelector(selector: LabelSelector | undefined): GoLiteral | undefined {
  if (selector === undefined) return undefined
  const expressions = (selector.matchExpressions ?? []).map(
    ({ key, operator, values }) =>
      `v1.LabelSelectorRequirement{Key:${quote(key)}, Operator:${quote(operator)}, Values:${formatGoStringSlice(values)}}`,
  )
  const list = expressions.length === 0 ? '(nil)' : `{${expressions.join(', ')}}`
  return new GoLiteral(
    `v1.LabelSelector{MatchLabels:${formatGoStringMap(selector.matchLabels)}, MatchExpressions:[]v1.LabelSelectorRequirement${list}}`,
  )
}

export const toGoIntOrString = (value: number | string): GoLiteral =>
  new GoLiteral(
    typeof value === 'string'
      ? `intstr.IntOrString{Type:1, IntVal:0, StrVal:${quote(value)}}`
      : `intstr.IntOrString{Type:0, IntVal:${value}, StrVal:""}`,
  )

/**
 * Formats a quantity as Go stores it: a 64-bit integer and a decimal scale.
 *
 * @param scaleStep The scale is a multiple of this. Use 1 for a quantity that upstream has used in arithmetic.
 */
export function toGoQuantity(text: string, scaleStep: 1 | 3 = 3): GoLiteral {
  const quantity = parseQuantity(text)
  const step = 10n ** BigInt(scaleStep)
  let [value, scale] = [quantity?.nano ?? 0n, -9]
  while (scale < 0 && value % step === 0n && value !== 0n) [value, scale] = [value / step, scale + scaleStep]
  return new GoLiteral(
    `resource.Quantity{i:resource.int64Amount{value:${value}, scale:${scale}}, d:resource.infDecAmount{Dec:(*inf.Dec)(nil)}, s:${quote(text)}, Format:${quote(quantity?.format ?? '')}}`,
  )
}

export const toGoTaint = ({ key, value = '', effect }: core.Taint): GoLiteral =>
  new GoLiteral(`core.Taint{Key:${quote(key)}, Value:${quote(value)}, Effect:${quote(effect)}, TimeAdded:<nil>}`)

/** Go prints pointers as memory addresses, so a fixed placeholder is used. */
const formatBoolPointer = (value: boolean | undefined): string =>
  value === undefined ? '(*bool)(nil)' : '(*bool)(0xc000000000)'
const formatOwnerReference = ({
  apiVersion,
  kind,
  name,
  uid,
  controller,
  blockOwnerDeletion,
}: OwnerReference): string =>
  `v1.OwnerReference{APIVersion:${quote(apiVersion)}, Kind:${quote(kind)}, Name:${quote(name)}, UID:${quote(uid)}, Controller:${formatBoolPointer(controller)}, BlockOwnerDeletion:${formatBoolPointer(blockOwnerDeletion)}}`
export const toGoOwnerReference = (owner: OwnerReference): GoLiteral => new GoLiteral(formatOwnerReference(owner))
export const toGoOwnerReferences = (owners: readonly OwnerReference[]): GoLiteral =>
  new GoLiteral(`[]v1.OwnerReference{${owners.map(formatOwnerReference).join(', ')}}`)

/** Formats a timestamp as Go does: `2026-01-01 00:00:00 +0000 UTC`. */
export const toGoTimeLiteral = (timestamp: string | null | undefined): GoLiteral | undefined =>
  timestamp === undefined || timestamp === null
    ? undefined
    : new GoLiteral(`${timestamp.slice(0, 10)} ${timestamp.slice(11).replace('Z', '')} +0000 UTC`)
