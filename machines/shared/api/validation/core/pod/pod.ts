/** Validation of Pods and Pod templates (`ValidatePodSpec` and related functions in pkg/apis/core/validation). */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { core, Pod } from '#protocol/objects'
import { MIRROR_POD_ANNOTATION } from '#protocol/static-pods'
import { type Features, isEnabled } from '../../../versions/features.ts'
import { validateIp } from '../../common/addresses.ts'
import {
  formatInclusiveRangeError,
  validateDns1123Label,
  validateDns1123Subdomain,
  validateQualifiedName,
} from '../../common/formats.ts'
import { validateAnnotations, validateLabels } from '../../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  fieldTooLong,
  validateRequiredEnum,
} from '../../field-errors.ts'
import { toGoStringSlice } from '../../go-values.ts'
import { validateResourceRequirements } from '../resources.ts'
import { getTolerationsValidator, validateAffinity, validateTopologySpreadConstraints } from './affinity.ts'
import { validateContainerImages, validateContainers, validateInitContainers } from './containers.ts'
import { validateEnvFileVolumes } from './environment.ts'
import { validateEphemeralContainers } from './ephemeral-containers.ts'
import { listContainers } from './list-containers.ts'
import { validateHostProcess, validateOs } from './operating-system.ts'
import { validateResizePolicies } from './pod-resize.ts'
import { validatePodResources } from './pod-resources.ts'
import { validatePodResourceClaims } from './resource-claims.ts'
import { validateHostUsers, validatePodSecurityContext } from './security-context.ts'
import { validateVolumeDevices } from './volume-mounts.ts'
import { validateEphemeralClaimNames, validateVolumes } from './volumes.ts'

const MAX_INT32 = 2_147_483_647
const DNS_POLICIES = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None']
const RESTART_POLICIES = ['Always', 'OnFailure', 'Never']

/** Validates a new Pod. The caller validates ObjectMeta first. */
export function validatePodCreate(errors: ErrorList, pod: Pod, features: Features): void {
  validatePodMetadataAndSpec(errors, pod, features)
  const { spec } = pod
  if ((spec?.ephemeralContainers ?? []).length > 0)
    errors.push(fieldForbidden('spec.ephemeralContainers', 'cannot be set on create'))
  if (spec?.nodeName && (spec.schedulingGates ?? []).length > 0) {
    errors.push(fieldForbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared'))
  }
}

/** Validates a Pod's annotations and spec. The caller runs the generic ObjectMeta validation first. */
export function validatePodMetadataAndSpec(errors: ErrorList, { metadata, spec }: Pod, features: Features): void {
  validatePodAnnotations(errors, 'metadata.annotations', metadata.annotations, spec)
  validatePodSpec(errors, 'spec', spec, features)
  validateEphemeralClaimNames(errors, metadata.name, spec?.volumes)
  // A template may leave the reference to an admission webhook.
  for (const [i, { image }] of (spec?.volumes ?? []).entries())
    if (image !== undefined && !image.reference) errors.push(fieldRequired(`spec.volumes[${i}].image.reference`))
  validateContainerImages(errors, 'spec.containers', spec?.containers)
  validateContainerImages(errors, 'spec.initContainers', spec?.initContainers)
}

const DELETION_COST_ANNOTATION = 'controller.kubernetes.io/pod-deletion-cost'
export function validatePodAnnotations(
  errors: ErrorList,
  field: string,
  annotations: Readonly<Record<string, string>> | undefined,
  spec: core.PodSpec | undefined,
): void {
  if (annotations === undefined) return
  const mirror = annotations[MIRROR_POD_ANNOTATION]
  if (mirror !== undefined && !spec?.nodeName) {
    errors.push(
      fieldInvalid(
        `${field}[${MIRROR_POD_ANNOTATION}]`,
        mirror,
        'must set spec.nodeName if mirror pod annotation is set',
      ),
    )
  }
  const cost = annotations[DELETION_COST_ANNOTATION]
  if (cost !== undefined && !isValidDeletionCost(cost))
    errors.push(fieldInvalid(`${field}[${DELETION_COST_ANNOTATION}]`, cost, 'must be a 32bit integer'))
}
const isValidDeletionCost = (cost: string): boolean =>
  /^(0|-?[1-9]\d{0,9})$/.test(cost) && Number(cost) >= -MAX_INT32 - 1 && Number(cost) <= MAX_INT32

/** Pod specs that have passed validation. They are frozen, so later updates of the object can skip them. */
const getValidSpecs = memoizeByIdentity((_: Features) => new WeakSet<object>())

export function validatePodSpec(
  errors: ErrorList,
  field: string,
  spec: core.PodSpec | undefined,
  features: Features,
): void {
  const validSpecs = getValidSpecs(features)
  if (spec !== undefined && validSpecs.has(spec)) return
  const previousCount = errors.length
  validatePodSpecFields(errors, field, spec ?? ({} as core.PodSpec), features)
  if (spec !== undefined && errors.length === previousCount) validSpecs.add(spec)
}

function validatePodSpecFields(errors: ErrorList, field: string, spec: core.PodSpec, features: Features): void {
  if (spec.terminationGracePeriodSeconds === undefined)
    errors.push(fieldRequired(`${field}.terminationGracePeriodSeconds`))
  const volumes = validateVolumes(errors, `${field}.volumes`, spec.volumes)
  validateContainers(errors, `${field}.containers`, spec, volumes, features)
  validateInitContainers(errors, `${field}.initContainers`, spec, volumes, features)
  validateEphemeralContainers(errors, `${field}.ephemeralContainers`, spec, volumes)
  for (const [path, container] of listContainers(field, spec)) {
    validateEnvFileVolumes(errors, path, container, spec.volumes)
    if (container.volumeDevices === undefined) continue
    const validVolumes = (spec.volumes ?? []).filter(({ name }) => volumes.has(name))
    validateVolumeDevices(errors, `${path}.volumeDevices`, container, validVolumes)
  }
  validatePodResourceClaims(errors, field, spec)
  validateResizePolicies(errors, field, spec, features)
  validatePodResources(errors, `${field}.resources`, spec)
  validateHostNetwork(errors, field, spec)
  validateRequiredEnum(errors, `${field}.restartPolicy`, spec.restartPolicy, RESTART_POLICIES)
  validateRequiredEnum(errors, `${field}.dnsPolicy`, spec.dnsPolicy, DNS_POLICIES)
  validateLabels(errors, `${field}.nodeSelector`, spec.nodeSelector)
  validatePodSecurityContext(errors, `${field}.securityContext`, spec, features)
  validateAffinity(errors, `${field}.affinity`, spec.affinity, features)
  validateDns(errors, `${field}.dnsConfig`, spec, features)
  validateGates(errors, field, spec)
  validateTopologySpreadConstraints(
    errors,
    `${field}.topologySpreadConstraints`,
    spec.topologySpreadConstraints,
    features,
  )
  validateHostProcess(errors, field, spec)
  validateHostUsers(errors, field, spec, features)
  validateNames(errors, field, spec)
  validateHostnameOverride(errors, `${field}.hostnameOverride`, spec)
  getTolerationsValidator(features)(errors, `${field}.tolerations`, spec.tolerations)
  validateHostAliases(errors, `${field}.hostAliases`, spec.hostAliases, features)
  validateClassesAndOs(errors, field, spec)
}

function validateHostNetwork(errors: ErrorList, field: string, { hostNetwork, containers }: core.PodSpec): void {
  if (hostNetwork !== true) return
  for (const [i, { ports = [] }] of (containers ?? []).entries()) {
    for (const [j, { hostPort = 0, containerPort }] of ports.entries()) {
      if (hostPort === 0 || hostPort === containerPort) continue
      const childPath = `${field}.containers[${i}].ports[${j}].hostPort`
      errors.push(fieldInvalid(childPath, hostPort, 'must match `containerPort` when `hostNetwork` is true'))
    }
  }
}

/** A label may start with an underscore and contain further ones (`IsDNS1123SubdomainWithUnderscore`). */
const RELAXED_SEARCH_DOMAIN = /^_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?(\._?[a-z0-9]([-_a-z0-9]*[a-z0-9])?)*$/

function validateDns(
  errors: ErrorList,
  field: string,
  { dnsPolicy, dnsConfig }: core.PodSpec,
  features: Features,
): void {
  const nameservers = dnsConfig?.nameservers ?? []
  if (dnsPolicy === 'None' && dnsConfig === undefined) {
    errors.push(fieldRequired(field, 'must provide `dnsConfig` when `dnsPolicy` is None'))
  } else if (dnsPolicy === 'None' && nameservers.length === 0) {
    errors.push(
      fieldRequired(`${field}.nameservers`, 'must provide at least one DNS nameserver when `dnsPolicy` is None'),
    )
  }
  if (nameservers.length > MAX_NAMESERVERS) {
    const detail = `must not have more than ${MAX_NAMESERVERS} nameservers`
    errors.push(fieldInvalid(`${field}.nameservers`, toGoStringSlice(nameservers), detail))
  }
  for (const [i, nameserver] of nameservers.entries())
    validateIp(errors, `${field}.nameservers[${i}]`, nameserver, features)
  validateSearches(errors, `${field}.searches`, dnsConfig?.searches ?? [], features)
  for (const [i, { name }] of (dnsConfig?.options ?? []).entries()) {
    if (!name) errors.push(fieldRequired(`${field}.options[${i}]`, 'must not be empty'))
  }
}

const MAX_NAMESERVERS = 3
const MAX_SEARCH_PATHS = 32
const MAX_SEARCH_CHARACTERS = 2_048

function validateSearches(errors: ErrorList, field: string, searches: readonly string[], features: Features): void {
  const rejectMoreThan = (limit: string): void =>
    void errors.push(fieldInvalid(field, toGoStringSlice(searches), `must not have more than ${limit}`))
  if (searches.length > MAX_SEARCH_PATHS) rejectMoreThan(`${MAX_SEARCH_PATHS} search paths`)
  if (searches.join(' ').length > MAX_SEARCH_CHARACTERS)
    rejectMoreThan(`${MAX_SEARCH_CHARACTERS} characters (including spaces) in the search list`)
  for (const [i, search] of searches.entries()) {
    const name = search.replace(/\.$/, '')
    const isRelaxed = search === '.' || RELAXED_SEARCH_DOMAIN.test(name)
    if (isRelaxed && name.length <= 253 && isEnabled(features, 'RelaxedDNSSearchValidation')) continue
    addInvalidFieldErrors(errors, `${field}[${i}]`, name, validateDns1123Subdomain(name))
  }
}

function validateGates(errors: ErrorList, field: string, spec: core.PodSpec): void {
  for (const [i, { conditionType }] of (spec.readinessGates ?? []).entries()) {
    addInvalidFieldErrors(
      errors,
      `${field}.readinessGates[${i}].conditionType`,
      conditionType,
      validateQualifiedName(conditionType),
    )
  }
  const seen = new Set<string>()
  const gates = (spec as { schedulingGates?: readonly { readonly name: string }[] }).schedulingGates ?? []
  for (const [i, { name }] of gates.entries()) {
    addInvalidFieldErrors(errors, `${field}.schedulingGates[${i}]`, name, validateQualifiedName(name))
    if (seen.has(name)) errors.push(fieldDuplicate(`${field}.schedulingGates[${i}]`, name))
    seen.add(name)
  }
}

function validateNames(errors: ErrorList, field: string, spec: core.PodSpec): void {
  const { serviceAccountName, nodeName, activeDeadlineSeconds, hostname, subdomain } = spec
  if (serviceAccountName)
    addInvalidFieldErrors(
      errors,
      `${field}.serviceAccountName`,
      serviceAccountName,
      validateDns1123Subdomain(serviceAccountName),
    )
  if (nodeName) addInvalidFieldErrors(errors, `${field}.nodeName`, nodeName, validateDns1123Subdomain(nodeName))
  if (activeDeadlineSeconds !== undefined && (activeDeadlineSeconds < 1 || activeDeadlineSeconds > MAX_INT32)) {
    errors.push(
      fieldInvalid(`${field}.activeDeadlineSeconds`, activeDeadlineSeconds, formatInclusiveRangeError(1, MAX_INT32)),
    )
  }
  if (hostname) addInvalidFieldErrors(errors, `${field}.hostname`, hostname, validateDns1123Label(hostname))
  if (subdomain) addInvalidFieldErrors(errors, `${field}.subdomain`, subdomain, validateDns1123Label(subdomain))
}

function validateHostnameOverride(errors: ErrorList, field: string, spec: core.PodSpec): void {
  const { hostnameOverride: name } = spec
  if (name === undefined) return
  for (const other of ['setHostnameAsFQDN', 'hostNetwork'] as const)
    if (spec[other] === true) errors.push(fieldForbidden(field, `may not be specified when ${other} is true`))
  if (name.length > 64) errors.push(fieldTooLong(field, 64))
  addInvalidFieldErrors(errors, field, name, validateDns1123Subdomain(name))
}

function validateHostAliases(
  errors: ErrorList,
  field: string,
  aliases: readonly core.HostAlias[] | undefined,
  features: Features,
): void {
  for (const [i, { ip = '', hostnames = [] }] of (aliases ?? []).entries()) {
    validateIp(errors, `${field}[${i}].ip`, ip, features)
    for (const [j, hostname] of hostnames.entries()) {
      addInvalidFieldErrors(errors, `${field}[${i}].hostnames[${j}]`, hostname, validateDns1123Subdomain(hostname))
    }
  }
}

function validateClassesAndOs(errors: ErrorList, field: string, spec: core.PodSpec): void {
  const { priorityClassName, runtimeClassName, preemptionPolicy } = spec
  if (priorityClassName)
    addInvalidFieldErrors(
      errors,
      `${field}.priorityClassName`,
      priorityClassName,
      validateDns1123Subdomain(priorityClassName),
    )
  if (runtimeClassName !== undefined)
    addInvalidFieldErrors(
      errors,
      `${field}.runtimeClassName`,
      runtimeClassName,
      validateDns1123Subdomain(runtimeClassName),
    )
  if (preemptionPolicy !== undefined)
    validateRequiredEnum(errors, `${field}.preemptionPolicy`, preemptionPolicy, ['PreemptLowerPriority', 'Never'])
  if (spec.overhead !== undefined) validateResourceRequirements(errors, `${field}.overhead`, { limits: spec.overhead })
  validateOs(errors, field, spec)
}

export function validatePodTemplateSpec(
  errors: ErrorList,
  field: string,
  template: core.PodTemplateSpec | undefined,
  features: Features,
): void {
  validateLabels(errors, `${field}.labels`, template?.metadata?.labels)
  validateAnnotations(errors, `${field}.annotations`, template?.metadata?.annotations)
  validatePodAnnotations(errors, `${field}.annotations`, template?.metadata?.annotations, template?.spec)
  validatePodSpec(errors, `${field}.spec`, template?.spec, features)
  if ((template?.spec?.ephemeralContainers ?? []).length > 0) {
    errors.push(fieldForbidden(`${field}.spec.ephemeralContainers`, 'ephemeral containers not allowed in pod template'))
  }
}
