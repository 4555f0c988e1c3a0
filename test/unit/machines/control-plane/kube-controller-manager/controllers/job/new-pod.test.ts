import { expect, test } from 'vitest'
import { buildJobPod } from '#machines/control-plane/kube-controller-manager/controllers/job/new-pod'
import type { Job, Pod } from '#protocol/objects'
import { makeIndexedJob, makeJob, makeJobPod } from './fixtures.ts'

const buildPodOfJob = (owner: Job, index: number, replaced?: Pod): Pod => buildJobPod(owner, index, replaced) as Pod
const COUNT = 'batch.kubernetes.io/job-index-failure-count'
const IGNORED = 'batch.kubernetes.io/job-index-ignored-failure-count'

test("a Job's pod follows the template and has the tracking finalizer", () => {
  const owner = makeJob()
  const { metadata, spec } = buildPodOfJob(owner, -1)
  expect([metadata.generateName, metadata.finalizers, metadata.annotations]).toEqual([
    'j-',
    ['batch.kubernetes.io/job-tracking'],
    undefined,
  ])
  expect(spec).toBe(owner.spec.template.spec)
})

test("an Indexed Job's pod has its index in its name, metadata, hostname and environment", () => {
  const containers = [{ name: 'c' }, { name: 'd', env: [{ name: 'JOB_COMPLETION_INDEX', value: 'own' }] }]
  const template = { spec: { containers, initContainers: [{ name: 'i' }] } }
  const { metadata, spec } = buildPodOfJob(makeIndexedJob({ template }), 3)
  const index = { 'batch.kubernetes.io/job-completion-index': '3' }
  expect([metadata.generateName, metadata.annotations, metadata.labels, spec.hostname]).toEqual([
    'j-3-',
    index,
    index,
    'j-3',
  ])
  const variable = {
    name: 'JOB_COMPLETION_INDEX',
    valueFrom: { fieldRef: { fieldPath: "metadata.labels['batch.kubernetes.io/job-completion-index']" } },
  }
  expect([...(spec.initContainers ?? []), ...spec.containers].map(({ env }) => env)).toEqual([
    [variable],
    [variable],
    containers[1]?.env,
  ])
})

test('a long name is truncated before the index', () => {
  const long = { ...makeIndexedJob(), metadata: { ...makeIndexedJob().metadata, name: 'n'.repeat(63) } }
  expect(buildPodOfJob(long, 12).metadata.generateName).toBe(`${'n'.repeat(54)}-12-`)
})

test('a pod is annotated with the counted and ignored failures of its index', () => {
  const limited = makeIndexedJob({ backoffLimitPerIndex: 3 })
  const evicted = { type: 'DisruptionTarget', status: 'True' }
  const ignoring = makeIndexedJob({
    backoffLimitPerIndex: 3,
    podFailurePolicy: { rules: [{ action: 'Ignore', onPodConditions: [evicted] }] },
  })
  const before = makeJobPod('a', {
    phase: 'Failed',
    conditions: [evicted],
    annotations: { [COUNT]: '2', [IGNORED]: 'x' },
  })
  expect(buildPodOfJob(limited, 0).metadata.annotations).toMatchObject({ [COUNT]: '0' })
  expect(buildPodOfJob(limited, 0, before).metadata.annotations).toMatchObject({ [COUNT]: '3' })
  expect(buildPodOfJob(ignoring, 0, before).metadata.annotations).toMatchObject({ [COUNT]: '2', [IGNORED]: '1' })
})
