/** Validation of Jobs (pkg/apis/batch/validation). */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject, batch, core, LabelSelector } from '#protocol/objects'
import { matchesLabelSelector } from '../../selectors/selector.ts'
import type { Features } from '../../versions/features.ts'
import { validateDomainPrefixedPath } from '../common/formats.ts'
import { isValidLabelSelector, validateLabelSelector } from '../common/labels.ts'
import { validatePodTemplateSpec } from '../core/pod/pod.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
  validateNonNegativeFields,
} from '../field-errors.ts'
import { toGoLabelSelector, toGoStringMap } from '../go-values.ts'
import { type PodFailurePolicy, validatePodFailurePolicy } from './pod-failure-policy.ts'

export interface JobSpec {
  readonly parallelism?: number
  readonly completions?: number
  readonly completionMode?: string
  readonly backoffLimitPerIndex?: number
  readonly maxFailedIndexes?: number
  readonly manualSelector?: boolean
  readonly selector?: LabelSelector
  readonly template?: core.PodTemplateSpec
  readonly podFailurePolicy?: PodFailurePolicy
  readonly podReplacementPolicy?: string
  readonly managedBy?: string
  readonly successPolicy?: batch.SuccessPolicy
  readonly suspend?: boolean
}
export interface Job extends ApiObject {
  readonly spec?: JobSpec
}

/** Ports `ValidateJob`. The caller validates ObjectMeta first. */
export function validateJob(errors: ErrorList, job: Job, features: Features): void {
  validateGeneratedSelector(errors, job)
  validateJobSpec(errors, 'spec', job.spec ?? {}, features)
  validateSelector(errors, job.spec ?? {})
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
      errors.push(fieldInvalid(`spec.${name}`, value, FIELD_IMMUTABLE_MESSAGE))
  }
  requireUnchanged('selector', toGoLabelSelector(spec.selector))
  if (old.suspend !== true) requireUnchanged('template', new GoLiteral('core.PodTemplateSpec{...}'))
  requireUnchanged('completionMode', spec.completionMode)
  requireUnchanged('podFailurePolicy', new GoLiteral('batch.PodFailurePolicy{...}'))
  requireUnchanged('backoffLimitPerIndex', spec.backoffLimitPerIndex)
  requireUnchanged('managedBy', spec.managedBy)
  requireUnchanged('successPolicy', new GoLiteral('batch.SuccessPolicy{...}'))
}

const COUNT_FIELDS = ['parallelism', 'completions', 'activeDeadlineSeconds', 'backoffLimit', 'ttlSecondsAfterFinished']
const PER_INDEX_COUNT_FIELDS = ['backoffLimitPerIndex', 'maxFailedIndexes']

/** Validates the spec fields shared by a Job and a CronJob's Job template. */
export function validateJobSpec(errors: ErrorList, field: string, spec: JobSpec, features: Features): void {
  validateNonNegativeFields(errors, field, { ...spec }, [...COUNT_FIELDS, ...PER_INDEX_COUNT_FIELDS])
  validateCompletionMode(errors, field, spec)
  if (spec.managedBy !== undefined)
    addInvalidFieldErrors(errors, `${field}.managedBy`, spec.managedBy, validateDomainPrefixedPath(spec.managedBy))
  const { template, podFailurePolicy } = spec
  const containers = [...(template?.spec?.initContainers ?? []), ...(template?.spec?.containers ?? [])]
  if (podFailurePolicy !== undefined) {
    const names = new Set(containers.map(({ name }) => name))
    const perIndex = spec.backoffLimitPerIndex !== undefined
    validatePodFailurePolicy(errors, `${field}.podFailurePolicy`, podFailurePolicy, names, perIndex)
  }
  checkSuccessPolicy(errors, `${field}.successPolicy`, spec)
  validatePodReplacementPolicy(errors, `${field}.podReplacementPolicy`, spec)
  validatePodTemplateSpec(errors, `${field}.template`, template, features)
  validateRestartPolicy(errors, `${field}.template.spec.restartPolicy`, spec)
}

/** The required fields of validateSuccessPolicy. */
function checkSuccessPolicy(errors: ErrorList, field: string, { successPolicy, completionMode }: JobSpec): void {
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
  for (const [i, { succeededCount, succeededIndexes }] of rules.entries())
    if (succeededCount === undefined && succeededIndexes === undefined)
      errors.push(
        fieldRequired(`${field}.rules[${i}]`, 'at least one of succeededCount or succeededIndexes must be specified'),
      )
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
  if (mode !== 'Indexed') {
    if (backoffLimitPerIndex !== undefined)
      errors.push(fieldInvalid(`${field}.backoffLimitPerIndex`, backoffLimitPerIndex, REQUIRES_INDEXED_MESSAGE))
    if (maxFailedIndexes !== undefined)
      errors.push(fieldInvalid(`${field}.maxFailedIndexes`, maxFailedIndexes, REQUIRES_INDEXED_MESSAGE))
    return
  }
  if (completions === undefined) errors.push(fieldRequired(`${field}.completions`, 'when completion mode is Indexed'))
  if (parallelism > MAX_INDEXED_PARALLELISM) {
    const detail = `must be less than or equal to ${MAX_INDEXED_PARALLELISM} when completion mode is Indexed`
    errors.push(fieldInvalid(`${field}.parallelism`, parallelism, detail))
  }
  if (maxFailedIndexes !== undefined && completions !== undefined && maxFailedIndexes > completions)
    errors.push(
      fieldInvalid(`${field}.maxFailedIndexes`, maxFailedIndexes, 'must be less than or equal to completions'),
    )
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
