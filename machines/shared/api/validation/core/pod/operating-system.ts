/** Validation of `spec.os`, of the fields that depend on it, and of Windows security options. */

import type { core } from '#protocol/objects'
import { validateDns1123Subdomain } from '../../common/formats.ts'
import type { ErrorList } from '../../field-errors.ts'
import {
  addInvalidFieldErrors,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../../field-errors.ts'
import { listContainers } from './list-containers.ts'

const LINUX_POD_FIELDS = ['hostUsers', 'hostPID', 'hostIPC', 'shareProcessNamespace'] as const
const LINUX_CONTEXT_FIELDS = ['appArmorProfile', 'seLinuxOptions', 'seccompProfile']
const LINUX_POD_CONTEXT_FIELDS = [
  ...LINUX_CONTEXT_FIELDS,
  'fsGroup',
  'fsGroupChangePolicy',
  'sysctls',
  'runAsUser',
  'runAsGroup',
  'supplementalGroups',
  'supplementalGroupsPolicy',
  'seLinuxChangePolicy',
]
const LINUX_CONTAINER_CONTEXT_FIELDS = [
  ...LINUX_CONTEXT_FIELDS,
  'capabilities',
  'readOnlyRootFilesystem',
  'privileged',
  'allowPrivilegeEscalation',
  'procMount',
  'runAsUser',
  'runAsGroup',
]

export function validateOs(errors: ErrorList, field: string, spec: core.PodSpec): void {
  if (spec.os === undefined) return
  const { name } = spec.os
  const forbid = (path: string, object: object | undefined, fields: readonly string[], detail: string): void => {
    for (const key of fields)
      if (object !== undefined && Object.hasOwn(object, key)) errors.push(fieldForbidden(`${path}.${key}`, detail))
  }
  const forbidInContexts = (ofPod: readonly string[], ofContainers: readonly string[], detail: string): void => {
    forbid(`${field}.securityContext`, spec.securityContext, ofPod, detail)
    for (const [path, { securityContext }] of listContainers(field, spec))
      forbid(`${path}.securityContext`, securityContext, ofContainers, detail)
  }
  if (!name) errors.push(fieldRequired(`${field}.os.name`, 'cannot be empty'))
  else if (name === 'linux')
    forbidInContexts(['windowsOptions'], ['windowsOptions'], 'windows options cannot be set for a linux pod')
  else if (name === 'windows') {
    const detail = 'cannot be set for a windows pod'
    forbid(field, spec, LINUX_POD_FIELDS, detail)
    forbidInContexts(LINUX_POD_CONTEXT_FIELDS, LINUX_CONTAINER_CONTEXT_FIELDS, detail)
  } else errors.push(fieldNotSupported(`${field}.os`, name, ['linux', 'windows']))
}

/** Ports `validateWindowsHostProcessPod`. */
export function validateHostProcess(errors: ErrorList, field: string, spec: core.PodSpec): void {
  const ofPod = spec.securityContext?.windowsOptions?.hostProcess
  const containers = listContainers(field, spec)
  let hostProcessCount = 0
  for (const [path, { securityContext }] of containers) {
    const own = securityContext?.windowsOptions?.hostProcess
    if (own !== undefined && ofPod !== undefined && own !== ofPod) {
      const detail = `pod hostProcess value must be identical if both are specified, was ${ofPod}`
      errors.push(fieldInvalid(`${path}.securityContext.windowsOptions.hostProcess`, own, detail))
    }
    if (own ?? ofPod) hostProcessCount++
  }
  if (hostProcessCount === 0) return
  if (hostProcessCount < containers.length) {
    const detail = 'If pod contains any hostProcess containers then all containers must be HostProcess containers'
    errors.push(fieldInvalid(field, '', detail))
  }
  if (spec.hostNetwork !== true)
    errors.push(
      fieldInvalid(
        `${field}.hostNetwork`,
        false,
        'hostNetwork must be true if pod contains any hostProcess containers',
      ),
    )
}

const MAX_CREDENTIAL_SPEC_KIB = 64

export function validateWindowsOptions(
  errors: ErrorList,
  field: string,
  { gmsaCredentialSpecName: name, gmsaCredentialSpec: content, runAsUserName }: core.WindowsSecurityContextOptions = {},
): void {
  if (name !== undefined)
    addInvalidFieldErrors(errors, `${field}.gmsaCredentialSpecName`, name, validateDns1123Subdomain(name))
  const contentField = `${field}.gmsaCredentialSpec`
  if (content === '') errors.push(fieldInvalid(contentField, content, 'gmsaCredentialSpec cannot be an empty string'))
  if ((content?.length ?? 0) > MAX_CREDENTIAL_SPEC_KIB * 1_024)
    errors.push(
      fieldInvalid(contentField, content, `gmsaCredentialSpec size must be under ${MAX_CREDENTIAL_SPEC_KIB} KiB`),
    )
  if (runAsUserName !== undefined)
    addInvalidFieldErrors(errors, `${field}.runAsUserName`, runAsUserName, validateWindowsUserName(runAsUserName))
}

const IS_NETBIOS_NAME = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/
const IS_DNS_NAME = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?(\.[a-z\d]([a-z\d-]{0,61}[a-z\d])?)*$/i

/** The name has the form `user` or `domain\user`. */
function validateWindowsUserName(name: string): readonly string[] {
  const parts = name.split('\\')
  if (name === '') return ['runAsUserName cannot be an empty string']
  if (/\p{Cc}/u.test(name)) return ['runAsUserName cannot contain control characters']
  if (parts.length > 2) return ['runAsUserName cannot contain more than one backslash']
  const [user = '', domain] = parts.toReversed()
  const problems: readonly (readonly [boolean, string])[] = [
    [(domain?.length ?? 0) >= 256, 'Domain length must be under 256 characters'],
    [
      domain !== undefined && !IS_NETBIOS_NAME.test(domain) && !IS_DNS_NAME.test(domain),
      "Domain doesn't match the NetBios nor the DNS format",
    ],
    [user === '', 'User cannot be empty'],
    [user.length > 104, 'User length must not be longer than 104 characters'],
    [/^[. ]+$/.test(user), 'User cannot contain only periods or spaces'],
    [/["/\\:;|=,+*?<>@[\]]/.test(user), 'User cannot contain the following characters: "/\\:;|=,+*?<>@[]'],
  ]
  return problems.filter(([applies]) => applies).map(([, message]) => `runAsUserName's ${message}`)
}
