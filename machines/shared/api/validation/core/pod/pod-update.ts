/** Validation of Pod updates (`ValidatePodUpdate`, `ValidatePodStatusUpdate`). */

import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import type { core, Pod } from '#protocol/objects'
import { MIRROR_POD_ANNOTATION } from '#protocol/static-pods'
import { couldAllContainersRestart, shouldRestartAfterExit } from '../../../meta/restart-policy.ts'
import { type Features, isEnabled } from '../../../versions/features.ts'
import { formatInclusiveRangeError, validateDns1123Subdomain } from '../../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  elideGoStruct,
  FIELD_IMMUTABLE_MESSAGE,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
} from '../../field-errors.ts'
import { toGoStringMap } from '../../go-values.ts'
import { getTolerationsValidator } from './affinity.ts'
import { validatePodAnnotations, validatePodMetadataAndSpec } from './pod.ts'
import { validatePodStatus } from './pod-status.ts'

const MAX_INT32 = 2_147_483_647
type Spec = core.PodSpec

/** Validates a Pod update. The caller validates ObjectMeta first. */
export function validatePodUpdate(errors: ErrorList, next: Pod, previous: Pod, features: Features): void {
  validatePodMetadataAndSpec(errors, next, features)
  validatePodAnnotations(errors, 'metadata.annotations', next.metadata.annotations, next.spec)
  if (next.metadata.annotations?.[MIRROR_POD_ANNOTATION] !== previous.metadata.annotations?.[MIRROR_POD_ANNOTATION]) {
    const change = previous.metadata.annotations?.[MIRROR_POD_ANNOTATION] === undefined ? 'add' : 'remove or update'
    errors.push(
      fieldForbidden(`metadata.annotations[${MIRROR_POD_ANNOTATION}]`, `may not ${change} mirror pod annotation`),
    )
  }
  if (next.spec === previous.spec) return
  if (!validateContainerUpdates(errors, 'spec.containers', next.spec.containers, previous.spec.containers)) return
  if (!validateContainerUpdates(errors, 'spec.initContainers', next.spec.initContainers, previous.spec.initContainers))
    return
  if (!validateDeadline(errors, next.spec, previous.spec)) return
  validateOnlyAddedTolerations(errors, next.spec, previous.spec, features)
  validateOnlyDeletedSchedulingGates(errors, next.spec, previous.spec)
  if (previous.spec.schedulingGates?.length) validateOnlyNarrowedPlacement(errors, next.spec, previous.spec)
  validateImmutableFields(errors, next.spec, previous.spec)
}

/** @returns False if containers were added or removed, in which case validation stops. */
function validateContainerUpdates(
  errors: ErrorList,
  field: string,
  containers: readonly core.Container[] | null | undefined,
  previous: readonly core.Container[] = [],
): boolean {
  const next = containers ?? []
  if (next.length !== previous.length) {
    errors.push(fieldForbidden(field, 'pod updates may not add or remove containers'))
    return false
  }
  for (const [i, { image = '' }] of next.entries()) {
    if (image === '') errors.push(fieldRequired(`${field}[${i}].image`))
    if (image.trim() !== image)
      errors.push(fieldInvalid(`${field}[${i}].image`, image, 'must not have leading or trailing whitespace'))
  }
  return true
}

function validateDeadline(
  errors: ErrorList,
  { activeDeadlineSeconds: next }: Spec,
  { activeDeadlineSeconds: previous }: Spec,
): boolean {
  const field = 'spec.activeDeadlineSeconds'
  if (next === undefined) {
    if (previous !== undefined)
      errors.push(fieldInvalid(field, undefined, 'must not update from a positive integer to nil value'))
    return true
  }
  if (next < 0 || next > MAX_INT32) errors.push(fieldInvalid(field, next, formatInclusiveRangeError(0, MAX_INT32)))
  else if (previous !== undefined && previous < next)
    errors.push(fieldInvalid(field, next, 'must be less than or equal to previous value'))
  else return true
  return false
}

function validateOnlyAddedTolerations(
  errors: ErrorList,
  { tolerations: next = [] }: Spec,
  { tolerations: previous = [] }: Spec,
  features: Features,
): void {
  const withoutSeconds = ({ tolerationSeconds: _seconds, ...rest }: core.Toleration) => rest
  const keepsExisting = previous.every((old) =>
    next.some((candidate) => deepEqual(withoutSeconds(old), withoutSeconds(candidate))),
  )
  if (keepsExisting) getTolerationsValidator(features)(errors, 'spec.tolerations', next)
  else
    errors.push(
      fieldForbidden('spec.tolerations', 'existing toleration can not be modified except its tolerationSeconds'),
    )
}

function validateOnlyDeletedSchedulingGates(
  errors: ErrorList,
  { schedulingGates: next = [] }: Spec,
  { schedulingGates: previous = [] }: Spec,
): void {
  for (const [i, { name }] of next.entries()) {
    if (previous.some((old) => old.name === name)) continue
    errors.push(
      fieldForbidden(
        `spec.schedulingGates[${i}].name`,
        `only deletion is allowed, but found new scheduling gate '${name}'`,
      ),
    )
  }
}

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'

/** While a Pod is gated, its node selector and required node affinity may only become more specific. */
function validateOnlyNarrowedPlacement(errors: ErrorList, next: Spec, previous: Spec): void {
  const onlyAdditions = '(no mutations or deletions)'
  const keepsSelector = Object.entries(previous.nodeSelector ?? {}).every(
    ([key, value]) => getOwnProperty(next.nodeSelector, key) === value,
  )
  if (!keepsSelector) {
    const detail = `only additions to spec.nodeSelector are allowed ${onlyAdditions}`
    errors.push(fieldInvalid('spec.nodeSelector', toGoStringMap(next.nodeSelector), detail))
  }
  const getTerms = ({ affinity }: Spec) => affinity?.nodeAffinity?.[REQUIRED]?.nodeSelectorTerms ?? []
  const [terms, oldTerms] = [getTerms(next), getTerms(previous)]
  const field = `spec.affinity.nodeAffinity.${REQUIRED}.nodeSelectorTerms`
  if (oldTerms.length > 0 && terms.length !== oldTerms.length) {
    const detail = 'no additions/deletions to non-empty NodeSelectorTerms list are allowed'
    return void errors.push(fieldInvalid(field, elideGoStruct('[]core.NodeSelectorTerm'), detail))
  }
  for (const [i, old] of oldTerms.entries()) {
    const isExtended = (['matchExpressions', 'matchFields'] as const).every((list) =>
      (old[list] ?? []).every((requirement, j) => deepEqual(requirement, terms[i]?.[list]?.[j])),
    )
    if (!isExtended)
      errors.push(
        fieldInvalid(
          `${field}[${i}]`,
          elideGoStruct('core.NodeSelectorTerm'),
          `only additions are allowed ${onlyAdditions}`,
        ),
      )
  }
}

/** Replaces the node affinity, and leaves pod affinity and anti-affinity as they are. */
function withNodeAffinityOf({ affinity }: Spec, previous: Spec): core.Affinity | undefined {
  const result = { ...affinity, nodeAffinity: previous.affinity?.nodeAffinity } as core.Affinity
  return previous.affinity === undefined && deepEqual(result, {}) ? undefined : result
}

const UPDATABLE_FIELDS =
  '`spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)'

/**
 * Rejects changes to immutable Pod spec fields. Upstream prints a diff of the Go structs; this prints the changed
 * fields as JSON.
 */
function validateImmutableFields(errors: ErrorList, next: Spec, previous: Spec): void {
  const reverted = revertMutableFields(next, previous)
  const changed = diffFields(reverted, previous)
  if (changed.length === 0) return
  errors.push(
    fieldForbidden('spec', `pod updates may not change fields other than ${UPDATABLE_FIELDS}\n${changed.join('\n')}`),
  )
}

function revertMutableFields(next: Spec, previous: Spec): Record<string, unknown> {
  const isGated = (previous.schedulingGates ?? []).length > 0
  const grace = previous.terminationGracePeriodSeconds
  const isShortened = grace !== undefined && grace < 0 && next.terminationGracePeriodSeconds === 1
  return {
    ...next,
    containers: withImages(next.containers, previous.containers),
    ...(next.initContainers === undefined
      ? {}
      : { initContainers: withImages(next.initContainers, previous.initContainers ?? []) }),
    activeDeadlineSeconds: previous.activeDeadlineSeconds,
    schedulingGates: previous.schedulingGates,
    tolerations: previous.tolerations,
    ...(isShortened ? { terminationGracePeriodSeconds: grace } : {}),
    ...(isGated ? { nodeSelector: previous.nodeSelector, affinity: withNodeAffinityOf(next, previous) } : {}),
  }
}

const withImages = (next: readonly core.Container[], previous: readonly core.Container[]): readonly unknown[] =>
  next.map((container, i) => ({ ...container, image: previous[i]?.image }))

function diffFields(next: Record<string, unknown>, previous: Spec): readonly string[] {
  const before = previous as unknown as Record<string, unknown>
  const keys = [...new Set([...Object.keys(before), ...Object.keys(next)])].sort()
  return keys
    .filter((key) => !deepEqual(next[key], before[key]))
    .flatMap((key) => [
      `- ${key}: ${JSON.stringify(before[key] ?? null)}`,
      `+ ${key}: ${JSON.stringify(next[key] ?? null)}`,
    ])
}

/**
 * Validates an update of the `ephemeralcontainers` subresource (`ValidatePodEphemeralContainersUpdate`). The caller
 * validates ObjectMeta first.
 */
export function validateEphemeralContainersUpdate(
  errors: ErrorList,
  next: Pod,
  previous: Pod,
  features: Features,
): void {
  validatePodMetadataAndSpec(errors, next, features)
  if (previous.metadata.annotations?.[MIRROR_POD_ANNOTATION] !== undefined) {
    errors.splice(0, errors.length, fieldForbidden('', 'static pods do not support ephemeral containers'))
    return
  }
  for (const old of previous.spec.ephemeralContainers ?? []) {
    const updated = next.spec.ephemeralContainers?.find(({ name }) => name === old.name)
    const subject = `existing ephemeral containers ${JSON.stringify(old.name)}`
    if (updated === undefined) errors.push(fieldForbidden(EPHEMERAL_CONTAINERS_PATH, `${subject} may not be removed\n`))
    else if (!deepEqual(old, updated))
      errors.push(fieldForbidden(EPHEMERAL_CONTAINERS_PATH, `${subject} may not be changed\n`))
  }
}
const EPHEMERAL_CONTAINERS_PATH = 'spec.ephemeralContainers'

/** Validates an update of a Pod's `status` subresource. The caller validates ObjectMeta first. */
export function validatePodStatusUpdate(errors: ErrorList, next: Pod, previous: Pod, features: Features): void {
  validatePodAnnotations(errors, 'metadata.annotations', next.metadata.annotations, next.spec)
  const { status: updated = {}, spec } = next
  const before = previous.status ?? {}
  const nominated = updated.nominatedNodeName
  if (nominated && nominated !== before.nominatedNodeName) {
    addInvalidFieldErrors(errors, 'status.nominatedNodeName', nominated, validateDns1123Subdomain(nominated))
    if (previous.spec.nodeName && isEnabled(features, 'ClearingNominatedNodeNameAfterBinding'))
      errors.push(fieldForbidden('status.nominatedNodeName', 'may not be set on pods that are already bound to a node'))
  }
  if (updated.qosClass !== before.qosClass)
    errors.push(fieldInvalid('status.qosClass', updated.qosClass ?? '', FIELD_IMMUTABLE_MESSAGE))
  validateContainerStateTransitions(
    errors,
    'status.containerStatuses',
    updated.containerStatuses,
    before.containerStatuses,
    spec,
  )
  validatePodStatus(errors, next, features)
}

/** A terminated container must stay terminated unless the restart policy restarts it. */
function validateContainerStateTransitions(
  errors: ErrorList,
  field: string,
  next: readonly core.ContainerStatus[] = [],
  previous: readonly core.ContainerStatus[] = [],
  spec: core.PodSpec,
): void {
  for (const [i, { name, state }] of previous.entries()) {
    const terminated = state?.terminated
    if (terminated === undefined || couldAllContainersRestart(spec)) continue
    const container = spec.containers.find((candidate) => candidate.name === name) ?? { name }
    if (shouldRestartAfterExit(container, spec, terminated.exitCode)) continue
    const isRestarted = next.some((candidate) => candidate.name === name && candidate.state?.terminated === undefined)
    if (isRestarted)
      errors.push(fieldForbidden(`${field}[${i}].state`, 'may not be transitioned to non-terminated state'))
  }
}
