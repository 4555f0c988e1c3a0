/** Validation of ephemeral containers (upstream's `validateEphemeralContainers`). */
import type { core } from '#protocol/objects'
import { type ErrorList, fieldDuplicate, fieldForbidden, fieldNotFound } from '../../field-errors.ts'
import { validateContainerCommon, validateContainerImage } from './containers.ts'

export function validateEphemeralContainers(
  errors: ErrorList,
  field: string,
  spec: core.PodSpec,
  volumes: ReadonlySet<string>,
): void {
  const nonEphemeralNames = new Set(
    [...(spec.containers ?? []), ...(spec.initContainers ?? [])].map(({ name }) => name),
  )
  const names = new Set(nonEphemeralNames)
  for (const [i, container] of (spec.ephemeralContainers ?? []).entries()) {
    const childPath = `${field}[${i}]`
    validateContainerCommon(errors, childPath, container, volumes)
    validateContainerImage(errors, childPath, container)
    if (names.has(container.name)) errors.push(fieldDuplicate(`${childPath}.name`, container.name))
    names.add(container.name)
    const { targetContainerName: target } = container
    if (target && !nonEphemeralNames.has(target)) errors.push(fieldNotFound(`${childPath}.targetContainerName`, target))
    validateForbiddenFields(errors, childPath, container)
    validateSubPaths(errors, childPath, container)
  }
}

const FORBIDDEN_FIELDS = [
  'ports',
  'resources',
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle',
] as const
const FORBIDDEN_FIELD_MESSAGE = 'cannot be set for an Ephemeral Container'

function validateForbiddenFields(errors: ErrorList, field: string, container: core.EphemeralContainer): void {
  for (const name of FORBIDDEN_FIELDS) {
    const value: object | string | undefined = container[name]
    const isSet = value !== undefined && (name !== 'resources' || Object.keys(value).length > 0)
    if (isSet) errors.push(fieldForbidden(`${field}.${name}`, FORBIDDEN_FIELD_MESSAGE))
  }
}

function validateSubPaths(errors: ErrorList, field: string, { volumeMounts = [] }: core.EphemeralContainer): void {
  for (const [i, mount] of volumeMounts.entries())
    for (const name of ['subPath', 'subPathExpr'] as const)
      if (mount[name]) errors.push(fieldForbidden(`${field}.volumeMounts[${i}].${name}`, FORBIDDEN_FIELD_MESSAGE))
}
