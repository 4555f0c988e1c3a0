/** An exception during a check belongs to whoever wrote the code: the simulator, or the user's controller. */
import { afterEach, describe, expect, test, vi } from 'vitest'
import { getExitCode } from '#cli/testing/runs/verdict'
import { MachineCrashedError } from '#runtime/actor-system/actor-system'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import { rollout } from '#runtime/manifest-check/experiments/releases'
import { Monitor } from '#runtime/manifest-check/observation/monitor'
import { defineController } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { object, service, web } from '#test/support/fixtures/manifest-check'
import { IS_SOAK } from '#test/support/soak'

const OPTIONS: CheckManifestsOptions = { experiments: ['rollout'], timeout: '30s', cluster: { nodes: 1, zones: 1 } }
const job = { experiment: 'rollout', target: 'Deployment/default/web' } as const
afterEach(() => void vi.restoreAllMocks())

describe('a bug of the simulator', () => {
  let deployed: ManifestCheck | undefined
  const getCheck = () => (deployed ??= new ManifestCheck([web({ strategy: { type: 'Recreate' } })], OPTIONS))

  test('is thrown from a subscriber of the checker', () => {
    vi.spyOn(Monitor.prototype, 'sample').mockImplementation((histories) => {
      if (histories !== undefined) throw new TypeError('bug')
    })
    expect(() => getCheck().run(job)).toThrow(new TypeError('bug'))
  })

  test.runIf(IS_SOAK)('is neither a finding, nor a skip reason, nor a patch that does not help', () => {
    const { disrupt } = rollout
    const spy = vi.spyOn(rollout, 'disrupt').mockImplementation(() => {
      throw new MachineCrashedError('bug', { machine: 'kubelet' })
    })
    expect(getCheck().run(job)).toMatchObject({
      violations: [],
      untested: [],
      result: { failures: [{ kind: 'internal' }] },
    })
    spy.mockImplementationOnce(disrupt)
    expect(() =>
      checkManifests([web({ strategy: { type: 'Recreate' } }), service()], { ...OPTIONS, verify: true }),
    ).toThrow('bug')
  })
})

test.each([
  ['deploy', 1],
  ['rollout', 2],
])("a failed assertion in the user's controller fails %s", (experiment, generation) => {
  const controller = defineController({
    name: 'audit',
    for: 'deployments',
    reconcile({ metadata }) {
      if (metadata.name === 'web') expect(metadata.generation).not.toBe(generation)
    },
  })
  const report = checkManifests([web()], { ...OPTIONS, cluster: { ...OPTIONS.cluster, controllers: [controller] } })
  expect(getExitCode(report)).toBe(1)
  expect(report).toMatchObject({ findings: [], untested: [], inconclusive: [] })
  expect(report.failures[0]?.kind).toBe('assertion')
  expect(report.experiments.find(({ passed }) => passed === false)?.name).toBe(experiment)
})

test.runIf(IS_SOAK)("a Service may select the cluster's own pods", () => {
  const spec = { selector: { 'k8s-app': 'kube-dns' }, ports: [{ port: 53 }] }
  const dns = object('v1', 'Service', spec, { namespace: 'kube-system' })
  expect(checkManifests([web(), dns], { ...OPTIONS, cluster: { nodes: 1, systemPods: true } })).toMatchObject({
    status: 'passed',
    measurements: expect.arrayContaining([expect.objectContaining({ object: 'Service/kube-system/web' })]),
  })
})
