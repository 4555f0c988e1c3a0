/** Derives the resources that the API server serves from CRDs (customresource_handler.go). */

import { parseTime } from '#base/time/time'
import type { ApiObject } from '#protocol/objects'
import { findStatusCondition } from '../meta/conditions.ts'
import type { CustomResourceOptions } from '../schema/custom-resource.ts'
import { type CrdNames, type CrdVersion, type CustomResourceDefinition, isCrdConditionTrue } from './crd.ts'

/** Returns the resources of all established CRDs, in input order. */
export const getEstablishedCrdResources = (crds: readonly ApiObject[]): readonly CustomResourceOptions[] =>
  (crds as readonly CustomResourceDefinition[])
    .filter((crd) => isCrdConditionTrue(crd, 'Established'))
    .flatMap((crd) => getServedCrdResources(withVersionForCleanup(crd)))

/** Upstream's finalizer reads the storage directly. Here it is an API client, so it needs a served version. */
function withVersionForCleanup(crd: CustomResourceDefinition): CustomResourceDefinition {
  const { versions } = crd.spec
  if (crd.metadata.deletionTimestamp === undefined || versions.some(({ served }) => served)) return crd
  return {
    ...crd,
    spec: { ...crd.spec, versions: versions.map((version) => ({ ...version, served: version.storage })) },
  }
}

/** Returns one resource per served version, with the preferred version first. */
export function getServedCrdResources(crd: CustomResourceDefinition): readonly CustomResourceOptions[] {
  const { spec, status } = crd
  const names = status?.acceptedNames ?? spec.names
  const storage = spec.versions.find((version) => version.storage)
  const storageSchema = spec.conversion?.strategy === 'Webhook' ? undefined : storage?.schema?.openAPIV3Schema
  const common = {
    group: spec.group,
    namespaced: spec.scope === 'Namespaced',
    storageVersion: storage?.name ?? '',
    ...(storageSchema && { storageSchema }),
    establishedAt: parseTime(findStatusCondition(crd.status, 'Established')?.lastTransitionTime ?? ''),
    ...(isCrdConditionTrue(crd, 'Terminating') ? { terminating: true as const } : {}),
  }
  const served = spec.versions
    .filter((version) => version.served)
    .sort((a, b) => compareKubeAwareVersions(a.name, b.name))
  return served.map((version) => ({
    ...common,
    ...toNameOptions(names),
    ...toVersionOptions(version),
    ...(version.deprecated === true && {
      deprecationWarning: version.deprecationWarning ?? formatDeprecationWarning(crd, version, served),
    }),
  }))
}

/** Recommends the preferred version that is newer and not deprecated (`defaultDeprecationWarning`). */
function formatDeprecationWarning(
  { spec }: CustomResourceDefinition,
  version: CrdVersion,
  served: readonly CrdVersion[],
): string {
  const format = ({ name }: CrdVersion): string => `${spec.group}/${name} ${spec.names.kind}`
  const successor = served.slice(0, served.indexOf(version)).find(({ deprecated }) => deprecated !== true)
  return `${format(version)} is deprecated${successor === undefined ? '' : `; use ${format(successor)}`}`
}

const toNameOptions = ({ plural, singular, shortNames, kind, listKind, categories }: CrdNames) => ({
  plural,
  kind,
  ...(singular === undefined ? {} : { singular }),
  ...(shortNames === undefined ? {} : { shortNames }),
  ...(listKind === undefined ? {} : { listKind }),
  ...(categories === undefined ? {} : { categories }),
})

function toVersionOptions({ name, schema, subresources = {}, additionalPrinterColumns, selectableFields }: CrdVersion) {
  const { openAPIV3Schema } = schema ?? {}
  return {
    version: name,
    subresources: (['status', 'scale'] as const).filter((subresource) => subresources[subresource] !== undefined),
    ...(subresources.scale === undefined ? {} : { scale: subresources.scale }),
    ...(openAPIV3Schema === undefined ? {} : { schema: openAPIV3Schema }),
    ...(additionalPrinterColumns === undefined ? {} : { printerColumns: additionalPrinterColumns }),
    ...(selectableFields === undefined
      ? {}
      : { selectableFields: selectableFields.map(({ jsonPath }) => jsonPath.replace(/^\./, '')) }),
  }
}

/**
 * Sorts API versions by priority: v2, v1, v1beta2, v1beta1, v1alpha1, then other names alphabetically
 * (`version.CompareKubeAwareVersionStrings`).
 */
export function compareKubeAwareVersions(a: string, b: string): number {
  const [left, right] = [getVersionRank(a), getVersionRank(b)]
  if (left === undefined || right === undefined) return left === right ? (a < b ? -1 : 1) : left === undefined ? 1 : -1
  const index = left.findIndex((part, i) => part !== right[i])
  return index < 0 ? 0 : (right[index] as number) - (left[index] as number)
}

/** Returns a version's stability level, major version, and alpha or beta number. */
function getVersionRank(version: string): readonly [number, number, number] | undefined {
  const match = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(version)
  if (match === null) return undefined
  const [, major, stage = '', minor = '0'] = match
  return [{ '': 2, beta: 1, alpha: 0 }[stage] as number, Number(major), Number(minor)]
}
