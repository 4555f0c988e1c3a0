/** Validation of a container's volume mounts and block devices. */

import type { core } from '#protocol/objects'
import type { ErrorList } from '../../field-errors.ts'
import {
  fieldForbidden,
  fieldInvalid,
  fieldNotFound,
  fieldNotSupported,
  fieldRequired,
  validateOptionalEnum,
} from '../../field-errors.ts'
import { validateLocalDescendingPath } from './volumes.ts'

const PROPAGATIONS = ['Bidirectional', 'HostToContainer', 'None']

export function validateVolumeMounts(
  errors: ErrorList,
  field: string,
  container: core.Container,
  volumes: ReadonlySet<string>,
): void {
  const paths = new Set<string>()
  for (const [i, mount] of (container.volumeMounts ?? []).entries()) {
    const { name, mountPath, subPath, subPathExpr, mountPropagation } = mount
    const childPath = `${field}[${i}]`
    if (!name) errors.push(fieldRequired(`${childPath}.name`))
    if (!volumes.has(name)) errors.push(fieldNotFound(`${childPath}.name`, name))
    if (!mountPath) errors.push(fieldRequired(`${childPath}.mountPath`))
    if (paths.has(mountPath)) errors.push(fieldInvalid(`${childPath}.mountPath`, mountPath, 'must be unique'))
    paths.add(mountPath)
    if (container.volumeDevices?.some((device) => device.name === name))
      errors.push(fieldInvalid(`${childPath}.name`, name, 'must not already exist in volumeDevices'))
    if (container.volumeDevices?.some(({ devicePath }) => devicePath === mountPath))
      errors.push(
        fieldInvalid(`${childPath}.mountPath`, mountPath, 'must not already exist as a path in volumeDevices'),
      )
    if (subPath) validateLocalDescendingPath(errors, `${field}.subPath`, subPath)
    if (subPathExpr) {
      if (subPath)
        errors.push(
          fieldInvalid(`${childPath}.subPathExpr`, subPathExpr, 'subPathExpr and subPath are mutually exclusive'),
        )
      validateLocalDescendingPath(errors, `${field}.subPathExpr`, subPathExpr)
    }
    if (mountPropagation !== undefined)
      validatePropagation(errors, `${field}.mountPropagation`, mountPropagation, container)
    validateRecursiveReadOnly(errors, `${field}.recursiveReadOnly`, mount)
  }
}

function validateRecursiveReadOnly(errors: ErrorList, field: string, mount: core.VolumeMount): void {
  const { recursiveReadOnly: mode, readOnly, mountPropagation = 'None' } = mount
  validateOptionalEnum(errors, field, mode, ['Disabled', 'Enabled', 'IfPossible'])
  if (mode !== 'Enabled' && mode !== 'IfPossible') return
  if (readOnly !== true) errors.push(fieldForbidden(field, 'may only be specified when readOnly is true'))
  if (mountPropagation !== 'None')
    errors.push(fieldForbidden(field, 'may only be specified when mountPropagation is None or not specified'))
}

/** @param volumes The Pod's valid volumes. */
export function validateVolumeDevices(
  errors: ErrorList,
  field: string,
  { volumeDevices = [], volumeMounts = [] }: core.Container,
  volumes: readonly core.Volume[],
): void {
  for (const [i, { name = '', devicePath = '' }] of volumeDevices.entries()) {
    const [nameField, pathField] = [`${field}[${i}].name`, `${field}[${i}].devicePath`]
    const earlier = volumeDevices.slice(0, i)
    const volume = volumes.find((candidate) => candidate.name === name)
    if (name === '') errors.push(fieldRequired(nameField))
    if (earlier.some((device) => device.name === name)) errors.push(fieldInvalid(nameField, name, 'must be unique'))
    if (volume === undefined) errors.push(fieldNotFound(nameField, name))
    else if (!volume.persistentVolumeClaim && !volume.ephemeral)
      errors.push(
        fieldInvalid(
          nameField,
          name,
          'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode',
        ),
      )
    if (devicePath === '') errors.push(fieldRequired(pathField))
    if (earlier.some((device) => device.devicePath === devicePath))
      errors.push(fieldInvalid(pathField, devicePath, 'must be unique'))
    if (devicePath.split('/').includes('..'))
      errors.push(fieldInvalid(pathField, devicePath, "can not contain backsteps ('..')"))
    if (volumeMounts.some((mount) => mount.name === name))
      errors.push(fieldInvalid(nameField, name, 'must not already exist in volumeMounts'))
    if (volumeMounts.some(({ mountPath }) => mountPath === devicePath))
      errors.push(fieldInvalid(pathField, devicePath, 'must not already exist as a path in volumeMounts'))
  }
}

function validatePropagation(
  errors: ErrorList,
  field: string,
  propagation: string,
  { securityContext }: core.Container,
): void {
  if (!PROPAGATIONS.includes(propagation)) errors.push(fieldNotSupported(field, propagation, PROPAGATIONS))
  if (propagation === 'Bidirectional' && securityContext?.privileged !== true) {
    errors.push(fieldForbidden(field, 'Bidirectional mount propagation is available only to privileged containers'))
  }
}
