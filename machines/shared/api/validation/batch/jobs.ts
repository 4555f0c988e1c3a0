/** Validation of Jobs (pkg/apis/batch/validation). */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject, batch, core } from '#protocol/objects'
import { matchesLabelSelector } from '../../selectors/selector.ts'
import type { Features } from '../../versions/features.ts'
import { isEnabled } from '../../versions/features.ts'
import { validateDns1123Label, validateDomainPrefixedPath } from '../common/formats.ts'
import { isValidLabelSelector, validateLabelSelector } from '../common/labels.ts'
import { validatePodTemplateSpec } from '../core/pod/pod.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
  fieldTooMany,
  GoLiteral,
  validateImmutableField,
  validateNonNegativeField,
  validateNonNegativeFields,
  withChangedFields,
} from '../field-errors.ts'
import { toGoLabelSelector, toGoStringMap } from '../go-values.ts'
import { validateIndexes } from './indexes.ts'
import { validatePodFailurePolicy } from './pod-failure-policy.ts'

export type JobSpec = Partial<batch.JobSpec>
export interface Job extends ApiObject {
  readonly spec?: JobSpec
  readonly status?: batch.JobStatus
}

/** Ports `ValidateJob`. The caller validates ObjectMeta first. */
export function validateJob(errors: ErrorList, job: Job, features: Features): void {
  validateGeneratedSelector(errors, job)
  validateJobSpec(errors, 'spec', job.spec ?? {}, features)
  validateSelector(errors, job.spec ?? {})
  const { completionMode, completions = 0 } = job.spec ?? {}
  const lastHostname = `${job.metadata.name}-${completions - 1}`
  if (completionMode === 'Indexed' && completions > 0 && validateDns1123Label(lastHostname).length > 0)
    errors.push(
      fieldInvalid(
        'metadata.name',
        job.metadata.name,
        `will not able to create pod with invalid DNS label ${lastHostname}`,
      ),
    )
}

/** Runs `validateJob`, then the checks of upstream's `ValidateJobUpdate`. */
export function validateJobUpdate(errors: ErrorList, next: Job, previous: Job, features: Features): void {
  validateJob(errors, next, features)
  const [spec, old] = [next.spec ?? {}, previous.spec ?? {}]
  validateJobSpec(errors, 'spec', spec, features)
  validateSelector(errors, spec)
  validateCompletions(errors, spec, old)
  const requireUnchanged = (name: keyof JobSpec, value: unknown): void => {
    if (!deepEqual(spec[name] ?? null, old[name] ?? null))
      errors.push(
        withChangedFields(fieldInvalid(`spec.${name}`, value, FIELD_IMMUTABLE_MESSAGE), spec[name], old[name]),
      )
  }
  requireUnchanged('selector', toGoLabelSelector(spec.selector))
  const getImmutablePart = ({ template }: JobSpec) => omitMutableTemplateFields(template, previous, features)
  validateImmutableField(errors, 'spec.template', getImmutablePart(spec), getImmutablePart(old), 'core.PodTemplateSpec')
  requireUnchanged('completionMode', spec.completionMode)
  requireUnchanged('podFailurePolicy', new GoLiteral('batch.PodFailurePolicy{...}'))
  requireUnchanged('backoffLimitPerIndex', spec.backoffLimitPerIndex)
  requireUnchanged('managedBy', spec.managedBy)
  requireUnchanged('successPolicy', new GoLiteral('batch.SuccessPolicy{...}'))
}

/** The scheduling directives of a suspended Job may change until it starts, and its resources while it has no pods. */
function omitMutableTemplateFields(
  template: core.PodTemplateSpec = {},
  { spec, status = {} }: Job,
  features: Features,
): object {
  if (spec?.suspend !== true || template.spec === undefined) return template
  const isUnstarted = !status.startTime
  const wasSuspended = status.conditions?.some(({ type, status }) => type === 'Suspended' && status === 'True')
  const isIdle = (isUnstarted || wasSuspended === true) && !status.active
  let podSpec: object = template.spec
  if (isIdle && isEnabled(features, 'MutablePodResourcesForSuspendedJobs')) {
    const strip = (containers?: core.Container[]) => containers?.map(({ resources: _, ...rest }) => rest)
    podSpec = {
      ...podSpec,
      containers: strip(template.spec.containers),
      initContainers: strip(template.spec.initContainers),
    }
  }
  if (!isUnstarted && !(isIdle && isEnabled(features, 'MutableSchedulingDirectivesForSuspendedJobs')))
    return { ...template, spec: podSpec }
  const affinity = { ...template.spec.affinity, nodeAffinity: null }
  return {
    metadata: { ...template.metadata, labels: null, annotations: null },
    spec: { ...podSpec, affinity, nodeSelector: null, tolerations: null, schedulingGates: null },
  }
}

const COUNT_FIELDS = ['parallelism', 'completions', 'activeDeadlineSeconds', 'backoffLimit', 'ttlSecondsAfterFinished']
const PER_INDEX_COUNT_FIELDS = ['backoffLimitPerIndex', 'maxFailedIndexes']

/** Validates the spec fields shared by a Job and a CronJob's Job template. */
export function validateJobSpec(errors: ErrorList, field: string, spec: JobSpec, features: Features): void {
  validateNonNegativeFields(errors, field, { ...spec }, [...COUNT_FIELDS, ...PER_INDEX_COUNT_FIELDS])
  validateCompletionMode(errors, field, spec)
  if (spec.managedBy !== undefined)
    addInvalidFieldErrors(errors, `${field}.managedBy`, spec.managedBy, validateDomainPrefixedPath(spec.managedBy))
  if ((spec.managedBy?.length ?? 0) > 63) errors.push(fieldTooLong(`${field}.managedBy`, 63))
  const { template, podFailurePolicy } = spec
  const containers = [...(template?.spec?.initContainers ?? []), ...(template?.spec?.containers ?? [])]
  if (podFailurePolicy !== undefined) {
    const names = new Set(containers.map(({ name }) => name))
    const perIndex = spec.backoffLimitPerIndex !== undefined
    validatePodFailurePolicy(errors, `${field}.podFailurePolicy`, podFailurePolicy, names, perIndex)
  }
  validateSuccessPolicy(errors, `${field}.successPolicy`, spec)
  validatePodReplacementPolicy(errors, `${field}.podReplacementPolicy`, spec)
  validatePodTemplateSpec(errors, `${field}.template`, template, features)
  validateRestartPolicy(errors, `${field}.template.spec.restartPolicy`, spec)
}

const MAX_SUCCESS_RULES = 20

function validateSuccessPolicy(errors: ErrorList, field: string, spec: JobSpec): void {
  const { successPolicy, completionMode, completions = 0 } = spec
  if (successPolicy === undefined) return
  if (completionMode !== 'Indexed') {
    errors.push(fieldInvalid(field, new GoLiteral('batch.SuccessPolicy{...}'), 'requires indexed completion mode'))
    return
  }
  const rules = successPolicy.rules ?? []
  if (rules.length === 0)
    errors.push(
      fieldRequired(`${field}.rules`, 'at least one rules must be specified when the successPolicy is specified'),
    )
  if (rules.length > MAX_SUCCESS_RULES) errors.push(fieldTooMany(`${field}.rules`, rules.length, MAX_SUCCESS_RULES))
  for (const [i, rule] of rules.entries()) validateSuccessRule(errors, `${field}.rules[${i}]`, rule, completions)
}

function validateSuccessRule(
  errors: ErrorList,
  field: string,
  rule: batch.SuccessPolicyRule,
  completions: number,
): void {
  const { succeededCount: count, succeededIndexes: indexes } = rule
  if (count === undefined && indexes === undefined)
    errors.push(fieldRequired(field, 'at least one of succeededCount or succeededIndexes must be specified'))
  const intervals = validateIndexes(errors, field, 'succeededIndexes', indexes, completions)
  if (count === undefined) return
  const total = intervals.reduce((sum, [first, last]) => sum + last - first + 1, 0)
  const rejectAbove = (limit: number, meaning: string): void => {
    if (count > limit)
      errors.push(
        fieldInvalid(
          `${field}.succeededCount`,
          count,
          `must be less than or equal to ${limit} (the number of ${meaning})`,
        ),
      )
  }
  validateNonNegativeField(errors, `${field}.succeededCount`, count)
  rejectAbove(completions, 'specified completions')
  if (indexes !== undefined) rejectAbove(total, 'indexes in the specified succeededIndexes field')
}

const COMPLETION_MODES = ['NonIndexed', 'Indexed']
const MAX_INDEXED_PARALLELISM = 100_000
const REQUIRES_INDEXED_MESSAGE = 'requires indexed completion mode'

function validateCompletionMode(errors: ErrorList, field: string, spec: JobSpec): void {
  const { completionMode: mode, parallelism = 0, maxFailedIndexes, backoffLimitPerIndex, completions } = spec
  if (mode !== undefined && !COMPLETION_MODES.includes(mode))
    errors.push(fieldNotSupported(`${field}.completionMode`, mode, COMPLETION_MODES))
  if (maxFailedIndexes !== undefined && backoffLimitPerIndex === undefined)
    errors.push(fieldRequired(`${field}.backoffLimitPerIndex`, 'when maxFailedIndexes is specified'))
  if (mode === undefined || mode === 'NonIndexed') {
    if (backoffLimitPerIndex !== undefined)
      errors.push(fieldInvalid(`${field}.backoffLimitPerIndex`, backoffLimitPerIndex, REQUIRES_INDEXED_MESSAGE))
    if (maxFailedIndexes !== undefined)
      errors.push(fieldInvalid(`${field}.maxFailedIndexes`, maxFailedIndexes, REQUIRES_INDEXED_MESSAGE))
  }
  if (mode !== 'Indexed') return
  if (completions === undefined) errors.push(fieldRequired(`${field}.completions`, 'when completion mode is Indexed'))
  if (parallelism > MAX_INDEXED_PARALLELISM) {
    const detail = `must be less than or equal to ${MAX_INDEXED_PARALLELISM} when completion mode is Indexed`
    errors.push(fieldInvalid(`${field}.parallelism`, parallelism, detail))
  }
  if (maxFailedIndexes !== undefined && completions !== undefined && maxFailedIndexes > completions)
    errors.push(
      fieldInvalid(`${field}.maxFailedIndexes`, maxFailedIndexes, 'must be less than or equal to completions'),
    )
  const hasManyIndexes = (completions ?? 0) > MAX_INDEXED_PARALLELISM && backoffLimitPerIndex !== undefined
  if (hasManyIndexes && maxFailedIndexes === undefined)
    errors.push(fieldRequired(`${field}.maxFailedIndexes`, 'must be specified when completions is above 100000'))
  const limitDetail =
    'must be less than or equal to 10000 when completions are above 100000 and used with backoff limit per index'
  for (const [name, value = 0] of Object.entries({ parallelism, maxFailedIndexes }))
    if (hasManyIndexes && value > 10_000) errors.push(fieldInvalid(`${field}.${name}`, value, limitDetail))
}

function validatePodReplacementPolicy(
  errors: ErrorList,
  field: string,
  { podReplacementPolicy: policy, podFailurePolicy }: JobSpec,
): void {
  const policies = podFailurePolicy === undefined ? ['Failed', 'TerminatingOrFailed'] : ['Failed']
  if (policy !== undefined && !policies.includes(policy)) errors.push(fieldNotSupported(field, policy, policies))
}

/** A missing `restartPolicy` defaults to `Always`, so `Always` is reported as a missing value. */
function validateRestartPolicy(errors: ErrorList, field: string, { template, podFailurePolicy }: JobSpec): void {
  const policy = template?.spec?.restartPolicy ?? ''
  if (policy === 'Always') errors.push(fieldRequired(field, 'valid values: "OnFailure", "Never"'))
  else if (policy !== 'OnFailure' && policy !== 'Never')
    errors.push(fieldNotSupported(field, policy, ['OnFailure', 'Never']))
  else if (podFailurePolicy !== undefined && policy !== 'Never')
    errors.push(fieldInvalid(field, policy, 'only "Never" is supported when podFailurePolicy is specified'))
}

/** The Job's selector, whether manual or generated, must match the labels of its Pod template. */
function validateSelector(errors: ErrorList, { selector, template }: JobSpec): void {
  if (selector === undefined) errors.push(fieldRequired('spec.selector'))
  else validateLabelSelector(errors, 'spec.selector', selector)
  if (!isValidLabelSelector(selector)) return
  const labels = template?.metadata?.labels
  if (selector !== undefined && matchesLabelSelector(selector, labels)) return
  errors.push(
    fieldInvalid('spec.template.metadata.labels', toGoStringMap(labels), '`selector` does not match template `labels`'),
  )
}

function validateGeneratedSelector(errors: ErrorList, { metadata, spec }: Job): void {
  if (spec?.manualSelector === true || spec?.selector === undefined) return
  const { name, uid = '' } = metadata
  const expected: Readonly<Record<string, string>> = {
    'batch.kubernetes.io/controller-uid': uid,
    'batch.kubernetes.io/job-name': name,
    'controller-uid': uid,
    'job-name': name,
  }
  const labels = spec.template?.metadata?.labels ?? {}
  for (const [label, value] of Object.entries(expected)) {
    const field = `spec.template.metadata.labels[${label}]`
    if (labels[label] === undefined) errors.push(fieldRequired(field, `must be '${value}'`))
    else if (labels[label] !== value) errors.push(fieldInvalid(field, toGoStringMap(labels), `must be '${value}'`))
  }
  if (isValidLabelSelector(spec.selector) && !matchesLabelSelector(spec.selector, expected))
    errors.push(fieldInvalid('spec.selector', toGoLabelSelector(spec.selector), '`selector` not auto-generated'))
}

/** `completions` may change only in an Indexed Job, and only together with `parallelism`. */
function validateCompletions(errors: ErrorList, spec: JobSpec, old: JobSpec): void {
  const { completions, parallelism } = spec
  if (completions === old.completions) return
  if (spec.completionMode !== 'Indexed')
    errors.push(fieldInvalid('spec.completions', completions, FIELD_IMMUTABLE_MESSAGE))
  else if (completions !== undefined && parallelism !== undefined && completions !== parallelism)
    errors.push(fieldInvalid('spec.completions', completions, 'can only be modified in tandem with spec.parallelism'))
}
