/** Validation of Pod and container security contexts. */

import type { core } from '#protocol/objects'
import type { Features } from '../../../versions/features.ts'
import { isEnabled } from '../../../versions/features.ts'
import { formatInclusiveRangeError } from '../../common/formats.ts'
import {
  type ErrorList,
  elideGoStruct,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
  validateOptionalEnum,
} from '../../field-errors.ts'
import { listContainers } from './list-containers.ts'
import { validateWindowsOptions } from './operating-system.ts'
import { validateLocalDescendingPath } from './volumes.ts'

const MAX_ID = 2_147_483_647

export function validateId(errors: ErrorList, field: string, id: number | undefined): void {
  if (id !== undefined && (id < 0 || id > MAX_ID))
    errors.push(fieldInvalid(field, id, formatInclusiveRangeError(0, MAX_ID)))
}

export function validateSecurityContext(
  errors: ErrorList,
  field: string,
  context: core.SecurityContext | undefined,
): void {
  if (context === undefined) return
  validateId(errors, `${field}.runAsUser`, context.runAsUser)
  validateId(errors, `${field}.runAsGroup`, context.runAsGroup)
  validateOptionalEnum(errors, `${field}.procMount`, context.procMount, ['Default', 'Unmasked'])
  validateSeccomp(errors, `${field}.seccompProfile`, context.seccompProfile)
  if (context.allowPrivilegeEscalation === false) {
    const reject = (other: string): void =>
      void errors.push(
        fieldInvalid(
          field,
          elideGoStruct('core.SecurityContext'),
          `cannot set \`allowPrivilegeEscalation\` to false and ${other}`,
        ),
      )
    if (context.privileged === true) reject('`privileged` to true')
    if (context.capabilities?.add?.includes('CAP_SYS_ADMIN')) reject('`capabilities.Add` CAP_SYS_ADMIN')
  }
  validateWindowsOptions(errors, `${field}.windowsOptions`, context.windowsOptions)
  validateAppArmor(errors, `${field}.appArmorProfile`, context.appArmorProfile)
}

export function validatePodSecurityContext(
  errors: ErrorList,
  field: string,
  spec: core.PodSpec,
  features: Features,
): void {
  const context = spec.securityContext
  if (context === undefined) return
  validateId(errors, `${field}.fsGroup`, context.fsGroup)
  validateId(errors, `${field}.runAsUser`, context.runAsUser)
  validateId(errors, `${field}.runAsGroup`, context.runAsGroup)
  for (const [i, group] of (context.supplementalGroups ?? []).entries())
    validateId(errors, `${field}.supplementalGroups[${i}]`, group)
  if (spec.shareProcessNamespace === true && spec.hostPID === true) {
    const detail = 'ShareProcessNamespace and HostPID cannot both be enabled'
    errors.push(fieldInvalid(`${field}.shareProcessNamespace`, true, detail))
  }
  const sysctls = context.sysctls ?? []
  for (const [i, { name }] of sysctls.entries()) {
    if (!name) errors.push(fieldRequired(`${field}.sysctls[${i}].name`))
    else if (name.length > 253 || !IS_SYSCTL.test(name))
      errors.push(fieldInvalid(`${field}.sysctls[${i}].name`, name, INVALID_SYSCTL_MESSAGE))
    else if (sysctls.findIndex((sysctl) => sysctl.name === name) < i)
      errors.push(fieldDuplicate(`${field}.sysctls[${i}].name`, name))
    if (spec.hostNetwork === true && IS_NETWORK_SYSCTL.test(name))
      errors.push(fieldInvalid(`${field}.sysctls[${i}].name`, name, "may not be specified when 'hostNetwork' is true"))
    if (spec.hostIPC === true && IS_IPC_SYSCTL.test(name))
      errors.push(fieldInvalid(`${field}.sysctls[${i}].name`, name, "may not be specified when 'hostIPC' is true"))
  }
  validateOptionalEnum(errors, `${field}.fsGroupChangePolicy`, context.fsGroupChangePolicy, [
    'Always',
    'OnRootMismatch',
  ])
  validateSeccomp(errors, `${field}.seccompProfile`, context.seccompProfile)
  validateWindowsOptions(errors, `${field}.windowsOptions`, context.windowsOptions)
  validateAppArmor(errors, `${field}.appArmorProfile`, context.appArmorProfile)
  validateOptionalEnum(errors, `${field}.supplementalGroupsPolicy`, context.supplementalGroupsPolicy, [
    'Merge',
    'Strict',
  ])
  const changePolicies = isEnabled(features, 'SELinuxMount') ? ['MountOption', 'Recursive'] : ['Recursive']
  validateOptionalEnum(errors, `${field}.seLinuxChangePolicy`, context.seLinuxChangePolicy, changePolicies)
}
const IS_NETWORK_SYSCTL = /^net[./]/
const IS_IPC_SYSCTL = /^(kernel[./](sem$|shm(all|max|mni|_rmid_forced)?$|msg(max|mnb|mni)?$)|fs[./]mqueue[./])/
const SYSCTL = '^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$'
const IS_SYSCTL = new RegExp(SYSCTL)
const INVALID_SYSCTL_MESSAGE = `must have at most 253 characters and match regex ${SYSCTL}`

const PROFILE_TYPES = ['Localhost', 'RuntimeDefault', 'Unconfined']
function validateSeccomp(errors: ErrorList, field: string, profile: core.SeccompProfile | undefined): void {
  if (profile === undefined) return
  const { type, localhostProfile } = profile
  if (!type) errors.push(fieldRequired(`${field}.type`, 'type is required when seccompProfile is set'))
  else if (!PROFILE_TYPES.includes(type)) errors.push(fieldNotSupported(`${field}.type`, type, PROFILE_TYPES))
  if (type !== 'Localhost') {
    if (localhostProfile !== undefined)
      errors.push(
        fieldInvalid(`${field}.localhostProfile`, localhostProfile, 'can only be set when seccomp type is Localhost'),
      )
  } else if (localhostProfile === undefined)
    errors.push(fieldRequired(`${field}.localhostProfile`, 'must be set when seccomp type is Localhost'))
  else validateLocalDescendingPath(errors, `${field}.localhostProfile`, localhostProfile)
}

const MAX_APP_ARMOR_NAME_LENGTH = 4_095
function validateAppArmor(errors: ErrorList, field: string, profile: core.AppArmorProfile | undefined): void {
  if (profile === undefined) return
  const { type, localhostProfile: name } = profile
  const nameField = `${field}.localhostProfile`
  if (!type) errors.push(fieldRequired(`${field}.type`, 'type is required when appArmorProfile is set'))
  else if (!PROFILE_TYPES.includes(type)) errors.push(fieldNotSupported(`${field}.type`, type, PROFILE_TYPES))
  else if (type !== 'Localhost') {
    if (name !== undefined)
      errors.push(fieldInvalid(nameField, name, 'can only be set when AppArmor type is Localhost'))
  } else if (!name) errors.push(fieldRequired(nameField, 'must be set when AppArmor type is Localhost'))
  else if (name !== name.trim()) errors.push(fieldInvalid(nameField, name, 'must not be padded with whitespace'))
  else if (name.length > MAX_APP_ARMOR_NAME_LENGTH) errors.push(fieldTooLong(nameField, MAX_APP_ARMOR_NAME_LENGTH))
}

/** A Pod in its own user namespace cannot share other namespaces with the host, and only it may unmask `/proc`. */
export function validateHostUsers(errors: ErrorList, field: string, spec: core.PodSpec, features: Features): void {
  if (spec.hostUsers === false) {
    const detail = 'when `hostUsers` is false'
    if (spec.hostNetwork === true && !isEnabled(features, 'UserNamespacesHostNetworkSupport'))
      errors.push(fieldForbidden(`${field}.hostNetwork`, detail))
    if (spec.hostPID === true) errors.push(fieldForbidden(`${field}.HostPID`, detail))
    if (spec.hostIPC === true) errors.push(fieldForbidden(`${field}.HostIPC`, detail))
    for (const [path, { volumeDevices }] of listContainers(field, spec))
      if (volumeDevices !== undefined) errors.push(fieldForbidden(`${path}.volumeDevices`, detail))
    return
  }
  for (const [path, { securityContext }] of listContainers(field, spec))
    if (securityContext?.procMount === 'Unmasked')
      errors.push(
        fieldInvalid(`${path}.securityContext.procMount`, 'Unmasked', '`hostUsers` must be false to use `Unmasked`'),
      )
}
