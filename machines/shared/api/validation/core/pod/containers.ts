/** Validation of containers and init containers. */

import type { core } from '#protocol/objects'
import type { Features } from '../../../versions/features.ts'
import { validateDns1123Label, validatePortName, validatePortNumber } from '../../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  memoizeValidator,
  validateRequiredEnum,
} from '../../field-errors.ts'
import { validateResourceRequirements } from '../resources.ts'
import { validateEnv, validateEnvFrom } from './environment.ts'
import { validateContainerLifecycle, validateProbes } from './probes.ts'
import { validateContainerRestartPolicy, validateInitContainerRestartPolicy } from './restart-policy.ts'
import { validateSecurityContext } from './security-context.ts'
import { validateVolumeMounts } from './volume-mounts.ts'

const PROTOCOLS = ['SCTP', 'TCP', 'UDP']

export function validateContainers(
  errors: ErrorList,
  field: string,
  spec: core.PodSpec,
  volumes: ReadonlySet<string>,
  features: Features,
): void {
  const containers = spec.containers ?? []
  if (containers.length === 0) {
    errors.push(fieldRequired(field))
    return
  }
  const names = new Set<string>()
  for (const [i, container] of containers.entries()) {
    const childPath = `${field}[${i}]`
    validateContainerCommon(errors, childPath, container, volumes)
    if (names.has(container.name)) errors.push(fieldDuplicate(`${childPath}.name`, container.name))
    names.add(container.name)
    validateContainerLifecycle(
      errors,
      `${childPath}.lifecycle`,
      container.lifecycle,
      spec.terminationGracePeriodSeconds,
      features,
    )
    validateProbes(errors, childPath, container, spec.terminationGracePeriodSeconds)
    validateContainerRestartPolicy(errors, childPath, container, features)
  }
  validateHostPorts(errors, field, containers)
}

export function validateInitContainers(
  errors: ErrorList,
  field: string,
  spec: core.PodSpec,
  volumes: ReadonlySet<string>,
  features: Features,
): void {
  const names = new Set((spec.containers ?? []).map(({ name }) => name))
  for (const [i, container] of (spec.initContainers ?? []).entries()) {
    const childPath = `${field}[${i}]`
    validateContainerCommon(errors, childPath, container, volumes)
    const isSidecar = container.restartPolicy === 'Always'
    validateInitContainerRestartPolicy(errors, childPath, container, features)
    if (names.has(container.name)) errors.push(fieldDuplicate(`${childPath}.name`, container.name))
    else if (container.name) names.add(container.name)
    validateHostPorts(errors, field, [container])
    if (isSidecar) {
      validateContainerLifecycle(
        errors,
        `${childPath}.lifecycle`,
        container.lifecycle,
        spec.terminationGracePeriodSeconds,
        features,
      )
      validateProbes(errors, childPath, container, spec.terminationGracePeriodSeconds)
    } else validateNoProbes(errors, childPath, container)
  }
}

function validateNoProbes(errors: ErrorList, field: string, container: core.Container): void {
  for (const name of ['lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'] as const) {
    if (container[name] === undefined) continue
    errors.push(fieldForbidden(`${field}.${name}`, 'may not be set for init containers without restartPolicy=Always'))
  }
}

/** Validates the fields shared by regular, init and ephemeral containers. */
export function validateContainerCommon(
  errors: ErrorList,
  field: string,
  container: core.Container,
  volumes: ReadonlySet<string>,
): void {
  if (!container.name) errors.push(fieldRequired(`${field}.name`))
  else addInvalidFieldErrors(errors, `${field}.name`, container.name, validateDns1123Label(container.name))
  if (!container.image) errors.push(fieldRequired(`${field}.image`))
  validateRequiredEnum(errors, `${field}.terminationMessagePolicy`, container.terminationMessagePolicy, [
    'File',
    'FallbackToLogsOnError',
  ])
  validateContainerPorts(errors, `${field}.ports`, container.ports)
  validateEnv(errors, `${field}.env`, container.env)
  validateEnvFrom(errors, `${field}.envFrom`, container.envFrom)
  validateVolumeMounts(errors, `${field}.volumeMounts`, container, volumes)
  validateRequiredEnum(errors, `${field}.imagePullPolicy`, container.imagePullPolicy, [
    'Always',
    'IfNotPresent',
    'Never',
  ])
  validateResourceRequirements(errors, `${field}.resources`, container.resources)
  validateSecurityContext(errors, `${field}.securityContext`, container.securityContext)
}

/** Rejects whitespace around image names. Applies to Pods but not to Pod templates (`validateContainersOnlyForPod`). */
export function validateContainerImages(
  errors: ErrorList,
  field: string,
  containers: readonly core.Container[] | undefined,
): void {
  for (const [i, container] of (containers ?? []).entries()) validateContainerImage(errors, `${field}[${i}]`, container)
}
export function validateContainerImage(
  errors: ErrorList,
  field: string,
  { image = '' }: Pick<core.Container, 'image'>,
): void {
  if (image.trim() !== image)
    errors.push(fieldInvalid(`${field}.image`, image, 'must not have leading or trailing whitespace'))
}

const validateContainerPorts = memoizeValidator<readonly core.ContainerPort[]>((errors, field, ports) => {
  const names = new Set<string>()
  for (const [i, { name, containerPort, hostPort, protocol }] of ports.entries()) {
    const childPath = `${field}[${i}]`
    if (name) {
      const messages = validatePortName(name)
      addInvalidFieldErrors(errors, `${childPath}.name`, name, messages)
      if (messages.length === 0 && names.has(name)) errors.push(fieldDuplicate(`${childPath}.name`, name))
      names.add(name)
    }
    if (!containerPort) errors.push(fieldRequired(`${childPath}.containerPort`))
    else addInvalidFieldErrors(errors, `${childPath}.containerPort`, containerPort, validatePortNumber(containerPort))
    if (hostPort) addInvalidFieldErrors(errors, `${childPath}.hostPort`, hostPort, validatePortNumber(hostPort))
    validateRequiredEnum(errors, `${childPath}.protocol`, protocol, PROTOCOLS)
  }
})

function validateHostPorts(errors: ErrorList, field: string, containers: readonly core.Container[]): void {
  const usedPorts = new Set<string>()
  for (const [i, { ports = [] }] of containers.entries()) {
    for (const [j, { hostPort, hostIP = '', protocol }] of ports.entries()) {
      if (!hostPort) continue
      const key = `${protocol}/${hostIP}/${hostPort}`
      if (usedPorts.has(key)) errors.push(fieldDuplicate(`${field}[${i}].ports[${j}].hostPort`, key))
      usedPorts.add(key)
    }
  }
}
