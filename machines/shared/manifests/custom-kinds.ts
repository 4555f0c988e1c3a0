/** Stands in for the CustomResourceDefinitions that a platform installs and an application's repository lacks. */
import { distance } from 'fastest-levenshtein'
import { CRD_RESOURCE, type CustomResourceDefinition } from '#api/crd/crd'
import { guessPlural } from '#api/meta/plural'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import type { ApiProfile, ResourceInfo } from '#api/schema/schema'
import { isBuiltInGroup } from '#api/versions/other-releases'
import type { ManifestObject } from '#protocol/kubectl'
import { PLACEHOLDER_ANNOTATION } from './placeholders.ts'

/** The group of a CRD has at least one dot. */
const CUSTOM_API_VERSION = /^([a-z\d-]+(?:\.[a-z\d-]+)+)\/([a-z][a-z\d-]*)$/
/** Enough for a forgotten `.k8s`. */
const MAX_GROUP_EDITS = 4
const MAX_KIND_EDITS = 2

const toColumn = (name: string, jsonPath: string) => ({ name, type: 'string', jsonPath })
const toConditionColumn = (type: string) => toColumn(type, `.status.conditions[?(@.type=="${type}")].status`)
const AGE_COLUMN = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' }
/** The columns of `kubectl get` for the kinds whose status the simulator writes, as in their real CRDs. */
const PRINTER_COLUMNS = new Map([
  [
    'gatewayclasses.gateway.networking.k8s.io',
    [toColumn('Controller', '.spec.controllerName'), toConditionColumn('Accepted'), AGE_COLUMN],
  ],
  [
    'gateways.gateway.networking.k8s.io',
    [
      toColumn('Class', '.spec.gatewayClassName'),
      toColumn('Address', '.status.addresses[*].value'),
      toConditionColumn('Programmed'),
      AGE_COLUMN,
    ],
  ],
  ['httproutes.gateway.networking.k8s.io', [toColumn('Hostnames', '.spec.hostnames'), AGE_COLUMN]],
])

/** Finds the served kinds that an unknown one was probably meant to be. */
export function listIntendedKinds(profile: ApiProfile, group: string, kind: string): readonly ResourceInfo[] {
  return profile.resources.filter((served) => {
    const edits = distance(served.kind.toLowerCase(), kind.toLowerCase())
    // Related kinds have close names, such as TCPRoute and TLSRoute, so two edits must be a swap.
    const isSwap = edits <= MAX_KIND_EDITS && [...served.kind].sort().join() === [...kind].sort().join()
    if (served.group === group) return edits <= 1 || isSwap
    const isNearGroup = distance(served.group, group) <= (served.custom ? 1 : MAX_GROUP_EDITS)
    return edits === 0 && (isNearGroup || (!served.custom && group.endsWith('.k8s.io')))
  })
}

/** Describes a kind that is not served, or returns undefined if it is a mistake rather than a custom resource. */
export function inferCustomResource(
  profile: ApiProfile,
  apiVersion: string,
  kind: string,
): CustomResourceOptions | undefined {
  const [, group, version] = CUSTOM_API_VERSION.exec(apiVersion) ?? []
  if (group === undefined || version === undefined || !/^[a-z]([a-z\d-]*[a-z\d])?$/i.test(kind)) return undefined
  if (isBuiltInGroup(group) || listIntendedKinds(profile, group, kind).length > 0) return undefined
  return { group, version, kind, plural: guessPlural(kind), namespaced: true, subresources: ['status'] }
}

/**
 * Builds a CRD that accepts any fields.
 *
 * @param instances Objects of one resource.
 * @param previous The placeholder that the cluster already has, whose versions are kept.
 */
export function createPlaceholderCrd(
  instances: readonly [ManifestObject, ...ManifestObject[]],
  previous: CustomResourceDefinition | undefined,
): ManifestObject {
  const [{ resource: name, object }] = instances
  const versions = new Set([
    ...(previous?.spec.versions.map((version) => version.name) ?? []),
    ...instances.map((each) => each.object.apiVersion.split('/')[1] ?? ''),
  ])
  const additionalPrinterColumns = PRINTER_COLUMNS.get(name)
  const crd: CustomResourceDefinition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name,
      annotations: { [PLACEHOLDER_ANNOTATION]: 'assumed', 'api-approved.kubernetes.io': 'unapproved' },
    },
    spec: {
      group: object.apiVersion.split('/')[0] ?? '',
      scope: 'Namespaced',
      names: { kind: object.kind, plural: guessPlural(object.kind) },
      versions: [...versions].map((version, i) => ({
        name: version,
        served: true,
        storage: i === 0,
        subresources: { status: {} },
        ...(additionalPrinterColumns && { additionalPrinterColumns }),
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      })),
    },
  }
  return { resource: CRD_RESOURCE, object: crd }
}
