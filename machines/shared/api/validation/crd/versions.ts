/** CRD versions in the API server's internal representation (apiextensions-apiserver pkg/apis/apiextensions). */

import { deepEqual } from '#base/collections/equality'
import type { PrinterColumn, ScaleSubresourcePaths } from '../../schema/schema.ts'
import { GoLiteral } from '../field-errors.ts'
import type { JsonSchemaProps } from './json-schema-props.ts'

export type CrdPrinterColumn = Partial<PrinterColumn>
export interface CrdSubresources {
  readonly status?: object
  readonly scale?: Partial<ScaleSubresourcePaths>
}
/** The fields of a CRD version that move to the top of the spec when all versions agree on them. */
export interface CrdVersionFields {
  readonly schema?: { readonly openAPIV3Schema?: JsonSchemaProps }
  readonly subresources?: CrdSubresources
  readonly additionalPrinterColumns?: readonly CrdPrinterColumn[]
  readonly selectableFields?: readonly { readonly jsonPath?: string }[]
}
export interface CrdVersion extends CrdVersionFields {
  readonly name: string
  readonly served?: boolean
  readonly storage?: boolean
  readonly deprecated?: boolean
  readonly deprecationWarning?: string
}

const HOISTABLE_FIELDS = ['schema', 'subresources', 'additionalPrinterColumns', 'selectableFields'] as const

/**
 * Extracts the fields that are identical in all CRD versions, as `Convert_v1_CustomResourceDefinitionSpec` does.
 * Upstream reports their errors under `spec` rather than `spec.versions[i]`.
 */
export function hoistCommonCrdVersionFields(versions: readonly CrdVersion[]): {
  readonly common: CrdVersionFields
  readonly versions: readonly CrdVersion[]
} {
  const [first, ...others] = versions
  const commonFields = HOISTABLE_FIELDS.filter((name) =>
    others.every((other) => deepEqual(other[name] ?? null, first?.[name] ?? null)),
  )
  const pickFields = (version: CrdVersion | undefined, predicate: (name: string) => boolean) =>
    Object.fromEntries(Object.entries(version ?? {}).filter(([name]) => predicate(name)))
  const isCommon = (name: string): boolean => (commonFields as readonly string[]).includes(name)
  return {
    common: pickFields(first, isCommon),
    versions: versions.map((version) => pickFields(version, (name) => !isCommon(name)) as unknown as CrdVersion),
  }
}

/** Formats CRD versions in Go syntax, with a placeholder address for each pointer. */
export const toGoCrdVersions = (versions: readonly CrdVersion[]): GoLiteral =>
  new GoLiteral(`[]${GO_VERSION_TYPE}{${versions.map(formatVersion).join(', ')}}`)
const GO_VERSION_TYPE = 'apiextensions.CustomResourceDefinitionVersion'

function formatVersion({ name, served = false, storage = false, deprecated = false, ...version }: CrdVersion): string {
  const pointer = (type: string, value: unknown) => `(*${type})(${value === undefined ? 'nil' : '0xc000000000'})`
  const list = (type: string, value: readonly unknown[] = []) => `[]${type}${value.length === 0 ? '(nil)' : '{...}'}`
  const fields = [
    `Name:${JSON.stringify(name)}, Served:${served}, Storage:${storage}, Deprecated:${deprecated}`,
    `DeprecationWarning:${pointer('string', version.deprecationWarning)}`,
    `Schema:${pointer('apiextensions.CustomResourceValidation', version.schema)}`,
    `Subresources:${pointer('apiextensions.CustomResourceSubresources', version.subresources)}`,
    `AdditionalPrinterColumns:${list('apiextensions.CustomResourceColumnDefinition', version.additionalPrinterColumns)}`,
    `SelectableFields:${list('apiextensions.SelectableField', version.selectableFields)}`,
  ]
  return `${GO_VERSION_TYPE}{${fields.join(', ')}}`
}
