/** The fields that field selectors support for each resource (each API group's `AddFieldLabelConversionFunc`). */

import type { ResourceInfo } from '#api/schema/schema'
import { memoize } from '#base/collections/memoize'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, ResourceName } from '#protocol/objects'

/** The newer Events API, whose field names differ from those of core/v1. */
export const EVENTS_API_VERSION = 'events.k8s.io/v1'

const METADATA_FIELDS = ['metadata.name', 'metadata.namespace']
const SELECTABLE_FIELDS: Readonly<Record<ResourceName, readonly string[]>> = {
  pods: [
    'spec.nodeName',
    'spec.restartPolicy',
    'spec.schedulerName',
    'spec.serviceAccountName',
    'spec.hostNetwork',
    'status.phase',
    'status.podIP',
    'status.podIPs',
    'status.nominatedNodeName',
  ],
  'resourceslices.resource.k8s.io': ['spec.nodeName', 'spec.driver'],
  nodes: ['spec.unschedulable'],
  namespaces: ['status.phase'],
  secrets: ['type'],
  services: ['spec.clusterIP', 'spec.type'],
  replicationcontrollers: ['status.replicas'],
  events: [
    'involvedObject.kind',
    'involvedObject.namespace',
    'involvedObject.name',
    'involvedObject.uid',
    'involvedObject.apiVersion',
    'involvedObject.resourceVersion',
    'involvedObject.fieldPath',
    'reason',
    'reportingComponent',
    'source',
    'type',
  ],
  [EVENTS_API_VERSION]: [
    'regarding.kind',
    'regarding.namespace',
    'regarding.name',
    'regarding.uid',
    'regarding.apiVersion',
    'regarding.resourceVersion',
    'regarding.fieldPath',
    'reason',
    'reportingController',
    'type',
  ],
  'jobs.batch': ['status.successful'],
  'certificatesigningrequests.certificates.k8s.io': ['spec.signerName'],
  'clustertrustbundles.certificates.k8s.io': ['spec.signerName'],
  'podcertificaterequests.certificates.k8s.io': ['spec.signerName', 'spec.podName', 'spec.nodeName'],
}

/** What decides the fields by which a resource can be selected. */
export type SelectableResource = Pick<ResourceInfo, 'name' | 'kind' | 'custom' | 'selectableFields'>

/**
 * Returns the error message for an unsupported field label, or undefined if it is supported.
 *
 * @param apiVersion The requested version, if it differs from the storage version.
 */
export function validateFieldLabel(
  { name: resource, kind, custom, selectableFields = [] }: SelectableResource,
  field: string,
  apiVersion?: string,
): string | undefined {
  const resourceFields =
    custom === true
      ? selectableFields
      : getOwnProperty(SELECTABLE_FIELDS, apiVersion === EVENTS_API_VERSION ? EVENTS_API_VERSION : resource)
  if (METADATA_FIELDS.includes(field) || resourceFields?.includes(field) === true) return undefined
  if (resourceFields === undefined)
    return `"${field}" is not a known field selector: only "metadata.name", "metadata.namespace"`
  return resource === 'jobs.batch'
    ? `field label "${field}" not supported for ${kind}`
    : `field label not supported: ${field}`
}

/** Returns a selectable field as a string. A missing field yields its Go zero value. */
export function getSelectableField(object: ApiObject, field: string): string {
  if (field === 'metadata.name') return object.metadata.name
  if (field === 'metadata.namespace') return object.metadata.namespace ?? ''
  if (field === 'source')
    return String(getValueAtPath(object, 'source.component') || getValueAtPath(object, 'reportingComponent') || '')
  const value = getValueAtPath(object, field)
  return value === undefined || value === null ? (getOwnProperty(ZERO_VALUES, field) ?? '') : String(value)
}
const ZERO_VALUES: Readonly<Record<string, string>> = {
  'spec.unschedulable': 'false',
  'spec.hostNetwork': 'false',
  'status.replicas': '0',
  'status.successful': '0',
}

const splitPath = memoize((path: string) => path.split('.'))
/** @param path A selectable field. There are few, so the split paths are memoized. */
function getValueAtPath(object: unknown, path: string): unknown {
  const parts = splitPath(path)
  let value = object
  for (const part of parts) value = getOwnProperty(value as Readonly<Record<string, unknown>> | undefined, part)
  return value
}
