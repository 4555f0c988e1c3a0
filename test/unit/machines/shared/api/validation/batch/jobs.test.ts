import { describe, expect, test } from 'vitest'
import { validateCronJob } from '#api/validation/batch/cron-jobs'
import { validateJobStatus } from '#api/validation/batch/job-status'
import { type Job, validateJob, validateJobUpdate } from '#api/validation/batch/jobs'
import type { ErrorList } from '#api/validation/field-errors'
import { resolveFeatures } from '#api/versions/features'
import type { KubernetesVersion } from '#api/versions/releases'
import { parseCron } from '#base/time/cron'
import { FEATURES_1_32 } from '../collect-errors.ts'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const LABELS = {
  'batch.kubernetes.io/controller-uid': 'u',
  'batch.kubernetes.io/job-name': 'j',
  'controller-uid': 'u',
  'job-name': 'j',
}
const POD = {
  restartPolicy: 'Never',
  dnsPolicy: 'ClusterFirst',
  terminationGracePeriodSeconds: 30,
  containers: [
    { name: 'c', image: 'busybox', imagePullPolicy: 'Always', terminationMessagePolicy: 'File', resources: {} },
  ],
}
const template = (overrides: object = {}) => ({ metadata: { labels: LABELS }, spec: { ...POD, ...overrides } })
const job = (spec: object, labels = {}): Job =>
  ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'j', namespace: 'default', uid: 'u' },
    spec: {
      selector: { matchLabels: { 'batch.kubernetes.io/controller-uid': 'u' } },
      template: { ...template(), metadata: { labels: { ...LABELS, ...labels } } },
      ...spec,
    },
  }) as unknown as Job

describe('a Job', () => {
  test.each<[string, object, readonly string[]]>([
    ['that is valid', {}, []],
    [
      'with negative counts',
      { parallelism: -1, backoffLimit: -2 },
      [
        'spec.parallelism: Invalid value: -1: must be greater than or equal to 0',
        'spec.backoffLimit: Invalid value: -2: must be greater than or equal to 0',
      ],
    ],
    [
      'with restartPolicy Always',
      { template: template({ restartPolicy: 'Always' }) },
      ['spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"'],
    ],
    [
      'with an unsupported completionMode',
      { completionMode: 'X' },
      ['spec.completionMode: Unsupported value: "X": supported values: "NonIndexed", "Indexed"'],
    ],
    [
      'in Indexed mode without completions',
      { completionMode: 'Indexed', parallelism: 100_001 },
      [
        'spec.completions: Required value: when completion mode is Indexed',
        'spec.parallelism: Invalid value: 100001: must be less than or equal to 100000 when completion mode is Indexed',
      ],
    ],
    [
      'with per-index limits outside Indexed mode',
      { backoffLimitPerIndex: 1, maxFailedIndexes: 1 },
      [
        'spec.backoffLimitPerIndex: Invalid value: 1: requires indexed completion mode',
        'spec.maxFailedIndexes: Invalid value: 1: requires indexed completion mode',
      ],
    ],
    [
      'with a managedBy value that has no domain',
      { managedBy: 'x' },
      ['spec.managedBy: Invalid value: "x": must be a domain-prefixed path (such as "acme.io/foo")'],
    ],
    [
      'with an invalid podFailurePolicy',
      {
        podReplacementPolicy: 'TerminatingOrFailed',
        podFailurePolicy: {
          rules: [
            { action: 'X', onExitCodes: { operator: 'In', values: [2, 0, 2] } },
            { action: 'FailIndex' },
            {
              onExitCodes: { operator: 'Is', containerName: 'd', values: null },
              onPodConditions: [{ type: 'A', status: 'True' }],
            },
          ],
        },
      },
      [
        'spec.podFailurePolicy.rules[0].action: Unsupported value: "X": supported values: "Count", "FailIndex", "FailJob", "Ignore"',
        'spec.podFailurePolicy.rules[0].onExitCodes.values[1]: Invalid value: 0: must not be 0 for the In operator',
        'spec.podFailurePolicy.rules[0].onExitCodes.values[2]: Duplicate value: 2',
        'spec.podFailurePolicy.rules[0].onExitCodes.values: Invalid value: []int32{2, 0, 2}: must be ordered',
        'spec.podFailurePolicy.rules[1].action: Invalid value: "FailIndex": requires the backoffLimitPerIndex to be set',
        'spec.podFailurePolicy.rules[1]: Invalid value: specifying one of OnExitCodes and OnPodConditions is required',
        'spec.podFailurePolicy.rules[2].action: Required value: valid values: ["Count" "FailIndex" "FailJob" "Ignore"]',
        'spec.podFailurePolicy.rules[2].onExitCodes.operator: Unsupported value: "Is": supported values: "In", "NotIn"',
        'spec.podFailurePolicy.rules[2].onExitCodes.containerName: Invalid value: "d": must be one of the container or initContainer names in the pod template',
        'spec.podFailurePolicy.rules[2].onExitCodes.values: Invalid value: []int32(nil): at least one value is required',
        'spec.podFailurePolicy.rules[2]: Invalid value: specifying both OnExitCodes and OnPodConditions is not supported',
        'spec.podReplacementPolicy: Unsupported value: "TerminatingOrFailed": supported values: "Failed"',
      ],
    ],
  ])('%s', (_, spec, expected) => {
    expect(collectObjectValidationErrors(validateJob, job(spec))).toEqual(expected)
  })
  test('needs a selector that matches its template', () => {
    expect(collectObjectValidationErrors(validateJob, job({}, { 'job-name': 'z' }))).toEqual([
      expect.stringMatching(/^spec\.template\.metadata\.labels\[job-name\]: Invalid value: map.*: must be 'j'$/),
    ])
    expect(collectObjectValidationErrors(validateJob, job({ selector: undefined, manualSelector: true }))).toEqual([
      'spec.selector: Required value',
      expect.stringMatching(/^spec\.template\.metadata\.labels: .*`selector` does not match template `labels`$/),
    ])
  })
  test('may change parallelism but not completions', () => {
    const update = (errors: ErrorList, next: Job): void =>
      validateJobUpdate(errors, next, job({ completions: 2 }), FEATURES_1_32)
    expect(collectObjectValidationErrors(update, job({ completions: 3 }))).toEqual([
      'spec.completions: Invalid value: 3: field is immutable',
    ])
    expect(collectObjectValidationErrors(update, job({ completions: 2, parallelism: 5 }))).toEqual([])
  })
  test('needs consistent status conditions', () => {
    const status = (...types: string[]) => ({
      status: { active: -1, conditions: types.map((type) => ({ type, status: 'True' })) },
    })
    const update = (errors: ErrorList, next: Job): void => validateJobStatus(errors, next, job({}), FEATURES_1_32)
    expect(collectObjectValidationErrors(update, status('Complete', 'Failed'))).toEqual([
      'status.active: Invalid value: -1: must be greater than or equal to 0',
      'status.conditions: Invalid value: cannot set Complete=True and Failed=true conditions',
      'status.completionTime: Required value: completionTime is required for Complete jobs',
      'status.conditions: Invalid value: cannot set Failed=True condition without the FailureTarget=true condition',
      'status.conditions: Invalid value: cannot set Complete=True condition without the SuccessCriteriaMet=true condition',
      'status.startTime: Required value: startTime is required for finished job',
    ])
  })
})

describe('the startTime of a Job', () => {
  const validateUpdate = (kubernetesVersion: KubernetesVersion, previous: object, status: object) =>
    collectObjectValidationErrors(
      (errors: ErrorList, object: Job) =>
        validateJobStatus(errors, object, previous as Job, resolveFeatures({ kubernetesVersion })),
      { status },
    )
  const running = { ...job({}), status: { startTime: '2026-01-01T00:00:00Z' } }
  const later = { startTime: '2026-01-01T00:00:05Z' }

  test('is immutable unless the Job is suspended', () => {
    const error = 'status.startTime: Required value: startTime cannot be removed for unsuspended job'
    expect(validateUpdate('1.35', running, running.status)).toEqual([])
    expect(validateUpdate('1.35', running, later)).toEqual([error])
    expect(validateUpdate('1.35', running, {})).toEqual([error])
    expect(validateUpdate('1.35', { ...running, spec: { suspend: true } }, {})).toEqual([])
  })

  test('may be reset by the update that resumes the Job, from 1.34', () => {
    const withSuspended = (status: string) => ({ conditions: [{ type: 'Suspended', status }] })
    const resuming = { ...running, status: { ...running.status, ...withSuspended('True') } }
    const resumed = { ...later, ...withSuspended('False') }
    expect(validateUpdate('1.34', resuming, resumed)).toEqual([])
    expect(validateUpdate('1.33', resuming, resumed)).toHaveLength(1)
    expect(validateUpdate('1.34', resuming, { ...later, ...withSuspended('True') })).toHaveLength(1)
  })

  test('is called immutable from 1.36', () => {
    const detail = 'field is immutable for unsuspended job once set'
    expect(validateUpdate('1.36', running, later)).toEqual([
      `status.startTime: Invalid value: "2026-01-01T00:00:05Z": ${detail}`,
    ])
    expect(validateUpdate('1.36', running, {})).toEqual([`status.startTime: Invalid value: null: ${detail}`])
  })

  const complete = {
    completionTime: '2026-01-01T00:00:00Z',
    conditions: ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' })),
  }
  const required = ['status.startTime: Required value: startTime is required for finished job']
  test.each<[KubernetesVersion, object, string[]]>([
    ['1.32', { suspend: true, completions: 0 }, required],
    ['1.33', { suspend: true, completions: 0 }, []],
    ['1.33', { suspend: true, completions: 1 }, required],
    ['1.33', { suspend: false, completions: 0 }, required],
  ])('is missing in %s when a Job with %j completes', (release, spec, errors) => {
    expect(validateUpdate(release, job(spec), complete)).toEqual(errors)
  })

  test('is not required of a Job that has finished without one', () => {
    expect(validateUpdate('1.33', { ...job({ completions: 0 }), status: complete }, complete)).toEqual([])
  })
})

describe('a CronJob', () => {
  test('needs a valid name, schedule and Job template', () => {
    const spec = { timeZone: 'Local', concurrencyPolicy: 'Maybe', successfulJobsHistoryLimit: -1 }
    const jobTemplate = { spec: { manualSelector: true, selector: {}, template: template() } }
    expect(
      collectObjectValidationErrors(validateCronJob, {
        metadata: { name: 'c'.repeat(53) },
        spec: { ...spec, jobTemplate },
      }),
    ).toEqual([
      'spec.schedule: Required value',
      expect.stringMatching(/^spec\.timeZone: Invalid value: "Local": timeZone must be an explicit time zone/),
      'spec.concurrencyPolicy: Unsupported value: "Maybe": supported values: "Allow", "Forbid", "Replace"',
      expect.stringMatching(/^spec\.jobTemplate\.spec\.selector: Invalid value: .* will be auto-generated$/),
      'spec.jobTemplate.spec.manualSelector: Unsupported value: true: supported values: "nil", "false"',
      'spec.successfulJobsHistoryLimit: Invalid value: -1: must be greater than or equal to 0',
      expect.stringMatching(/^metadata\.name: .*must be no more than 52 characters$/),
    ])
  })
  test.each([
    ['*/5 0-12/2 1,15 jan-mar mon', undefined],
    ['@daily', undefined],
    ['@every 1h', undefined],
    ['TZ=UTC * * * * *', undefined],
    ['@fortnightly', 'unrecognized descriptor: @fortnightly'],
    ['', 'empty spec string'],
    ['nope', 'expected exactly 5 fields, found 1: [nope]'],
    ['61 * * * *', 'end of range (61) above maximum (59): 61'],
    ['* * 0 * *', 'beginning of range (0) below minimum (1): 0'],
    ['5-2 * * * *', 'beginning of range (5) beyond end of range (2): 5-2'],
    ['*/0 * * * *', 'step of range should be a positive number: */0'],
    ['1-2-3 * * * *', 'too many hyphens: 1-2-3'],
    ['1/2/3 * * * *', 'too many slashes: 1/2/3'],
    ['x * * * *', 'failed to parse int from x: strconv.Atoi: parsing "x": invalid syntax'],
  ])('parses the schedule "%s" like upstream', (schedule, expectedError) => {
    expect(parseCron(schedule).error).toBe(expectedError)
  })
})
