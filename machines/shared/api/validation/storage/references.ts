/** Validation of the references in claims and CSI volumes (pkg/apis/core/validation). */
import type { core } from '#protocol/objects'
import { validateDns1123Label, validateDns1123Subdomain } from '../common/formats.ts'
import { addInvalidFieldErrors, type ErrorList, fieldInvalid, fieldRequired, GoLiteral } from '../field-errors.ts'

export type ClaimDataSources = Pick<core.PersistentVolumeClaimSpec, 'dataSource' | 'dataSourceRef'>

export function validateDataSources(errors: ErrorList, { dataSource, dataSourceRef }: ClaimDataSources): void {
  if (dataSource) validateDataSource(errors, 'spec.dataSource', dataSource)
  if (dataSourceRef) validateDataSource(errors, 'spec.dataSourceRef', dataSourceRef)
  const { namespace } = dataSourceRef ?? {}
  if (namespace)
    addInvalidFieldErrors(errors, 'spec.dataSourceRef.namespace', namespace, validateDns1123Label(namespace))
  if (!dataSource || !dataSourceRef) return
  if ((['apiGroup', 'kind', 'name'] as const).every((key) => dataSource[key] === dataSourceRef[key])) return
  // Upstream prints a memory address as the parent.
  const path = new GoLiteral('field.Path{name:"dataSource", index:"", parent:(*field.Path)(nil)}')
  errors.push(fieldInvalid('spec', path, 'must match dataSourceRef'))
}

function validateDataSource(errors: ErrorList, field: string, source: core.TypedLocalObjectReference): void {
  const { apiGroup, kind, name } = source
  if (!name) errors.push(fieldRequired(`${field}.name`))
  if (!kind) errors.push(fieldRequired(`${field}.kind`))
  if (apiGroup) addInvalidFieldErrors(errors, `${field}.apiGroup`, apiGroup, validateDns1123Subdomain(apiGroup))
  else if (kind !== 'PersistentVolumeClaim')
    errors.push(
      fieldInvalid(field, kind ?? '', "must be 'PersistentVolumeClaim' when referencing the default apiGroup"),
    )
}

/** Upstream does not validate `nodeStageSecretRef`. */
export function validateCsiSecretReferences(
  errors: ErrorList,
  parent: string,
  csi: core.CSIPersistentVolumeSource,
): void {
  for (const operation of ['controllerPublish', 'controllerExpand', 'nodePublish', 'nodeExpand'] as const) {
    const reference = csi[`${operation}SecretRef`]
    if (reference === undefined) continue
    const field = `${parent}.${operation}SecretRef`
    const { name, namespace } = reference
    if (name) addInvalidFieldErrors(errors, `${field}.name`, name, validateDns1123Subdomain(name))
    else errors.push(fieldRequired(`${field}.name`))
    if (namespace) addInvalidFieldErrors(errors, `${field}.namespace`, namespace, validateDns1123Label(namespace))
    else errors.push(fieldRequired(`${field}.namespace`))
  }
}

export function validateInlineCsiSecretReference(errors: ErrorList, field: string, csi: core.CSIVolumeSource): void {
  if (csi.nodePublishSecretRef === undefined) return
  const { name } = csi.nodePublishSecretRef
  // Upstream leaves `nodePublishSecretRef` out of this path.
  if (name) addInvalidFieldErrors(errors, `${field}.name`, name, validateDns1123Subdomain(name))
  else errors.push(fieldRequired(`${field}.nodePublishSecretRef.name`))
}
