/**
 * Step counts are deterministic, so a test can notice that the simulator does more work, which times cannot. Each row of
 * the benchmark runs here at a small size. After an intended change, run `ORRERY_UPDATE_STEPS=1 npm test -- step-counts`.
 * A count that rises also needs `ORRERY_STEPS_REASON`, which is stored with it.
 */

import { expect, test } from 'vitest'
import { bootedClusters, createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { SHOP_MANIFESTS } from '#test/integration/determinism/digest'
import { IS_SOAK, sampleRows } from '#test/support/soak'
import { countComputedSteps } from '#test/support/step-count'
import { createCallChain, createDependentProbes, sendThroughChain } from './dependencies.ts'
import { measureFaultRuns } from './fault-search.ts'
import { measureWarmScenarios } from './five-services.ts'
import { generateApplication } from './manifest-check.ts'
import { measureRandomPaths } from './models.ts'
import { runPlatform } from './platform.ts'
import { measurePodFaults } from './pod-faults.ts'
import { measureProgramForks, measureProgramStarts, measureRequests, measureShutdown } from './programs.ts'
import { measureRolloutBehindRoutes } from './routes.ts'
import { expectCommittedCount } from './step-baseline.ts'
import {
  createLargeCluster,
  createProbedCluster,
  measureDailyCronJob,
  measureIdle,
  measureManyDeployments,
  measureNodeRegistration,
  measureRollout,
  measureRolloutBehindService,
  measureRolloutWithAlways,
  runWithAlways,
  WORKLOADS,
  withPolicy,
} from './workloads.ts'

const COUNTS_FILE = new URL('step-counts.json', import.meta.url)
const TOLERANCE = 1.1

const application = generateApplication(1)
const webStarts = scenario('web starts', { nodes: 3 }, ({ apply, eventually }) => {
  apply(application)
  eventually('it is available', (c) => c.deployment('service-0').available)
})

const SMALL_WORKLOADS: Readonly<Record<string, () => unknown>> = {
  boot: () => createCluster({ nodes: 0, fakeNodes: 1 }),
  serve: () => createCluster(),
  'pods-100': () => measureRollout(createCluster(), 10),
  'pods-5000': () => measureRollout(createLargeCluster({ fakeNodes: 10 }), 50),
  'pods-5000-kubelets': () => measureRollout(createLargeCluster({ nodes: 1 }), 50),
  'pods-5000-policy': () => measureRollout(withPolicy(createLargeCluster({ nodes: 1 })), 50),
  'pods-150000': () => measureRollout(createLargeCluster({ fakeNodes: 2 }), 60),
  'pods-200-always': () => measureRolloutWithAlways(10),
  'pods-800-always': () => measureRolloutWithAlways(40),
  'pods-250-service': () => measureRolloutBehindService(10),
  'pods-1000-service': () => measureRolloutBehindService(40),
  'ingresses-200': () => measureRolloutBehindRoutes('Ingress', 5),
  'deployments-1000': () => measureManyDeployments(24),
  'platform-60': () => runPlatform(3),
  'nodes-5000': () => measureNodeRegistration(50),
  'idle-10': () => measureIdle({ nodes: 10 }, '5m'),
  'idle-10-ha': () => measureIdle({ nodes: 10, controlPlanes: 3 }, '2m'),
  'idle-100': () => measureIdle({ nodes: 20 }, '2m'),
  'idle-day': () => createProbedCluster({}).run('20m'),
  'idle-day-always': () => runWithAlways(createProbedCluster({}), '24h'),
  'idle-day-ha': () => createProbedCluster({ controlPlanes: 3 }).run('24h'),
  'idle-day-dependencies': () => createDependentProbes().run('24h'),
  'dependency-calls-8': () => sendThroughChain(createCallChain(8), 50),
  'cronjob-year': () => measureDailyCronJob('3d'),
  'cronjob-year-always': () => measureDailyCronJob('3d', runWithAlways),
  fork: () => createLargeCluster({ nodes: 1 }).fork(),
  'scenario-tests-20': () => Array.from({ length: 4 }, () => runScenario(webStarts)),
  'warm-scenarios': () => measureWarmScenarios(1),
  'faults-500': () => measureFaultRuns(18),
  'pod-faults-100': () => measurePodFaults(2),
  'program-start': () => measureProgramStarts(1),
  'program-requests-10000': () => measureRequests('repaired', 100),
  'profile-requests-10000': () => measureRequests('profile', 100),
  'program-shutdown': () => measureShutdown(['repaired']),
  'program-fork-10': () => measureProgramForks(10),
  'model-200': () => measureRandomPaths(2, 4, ['resume', 'delete']),
  'check-shop': () => checkManifests(SHOP_MANIFESTS.join('\n---\n'), { experiments: ['rollout'], verify: false }),
  'check-12-services': () => checkManifests(application),
  'check-12-services-base': () =>
    checkManifests(application.replace(':1.0', ':1.1'), { base: application, experiments: ['upgrade'] }),
}
/** The first depends on real time, and the others are other sizes or inputs of a row above. */
const UNCOUNTED = [
  'operator-go',
  'check-50-services-base',
  'check-repository-50',
  'model-200-threads-1',
  'model-200-threads-2',
  'dependency-calls-2',
  'pods-100-service',
  'ingresses-20',
  'ingresses-200-creation',
  'httproutes-200',
  'model-readme',
  'model-helm',
  'model-64-snapshots',
  'model-tours',
  'model-failing',
  'seeds-5',
  'starter',
  'starter-failing',
  'starter-reruns',
  'starter-reruns-cold',
  'scenario-tests-1',
  'suite',
  'suite-rerun',
  'suite-rerun-cold',
  'suite-isolated',
  'test-files-20',
  'test-files-100',
  'program-fork-10000',
  'program-pods-50',
  'program-seeds-20',
  'program-seeds-200',
]

test('every row of the benchmark is counted', () => {
  const rows = [...WORKLOADS.keys(), 'serve'].filter((name) => !UNCOUNTED.includes(name))
  expect(Object.keys(SMALL_WORKLOADS).sort()).toEqual(rows.sort())
})

/** Only the soak and an update count these. Another row has the same work at another size, or with one more option. */
const REPETITIONS = [
  'pods-5000-kubelets',
  'pods-150000',
  'pods-800-always',
  'pods-1000-service',
  'ingresses-200',
  'platform-60',
  'idle-10-ha',
  'idle-100',
  'idle-day',
  'cronjob-year',
  'warm-scenarios',
  'profile-requests-10000',
  'program-shutdown',
  'check-12-services',
]
const countsAll = IS_SOAK || Boolean(process.env['ORRERY_UPDATE_STEPS'])
const counted = Object.entries(SMALL_WORKLOADS).filter(([name]) => countsAll || !REPETITIONS.includes(name))

test.each(counted)('%s takes the committed number of steps', async (name, work) => {
  bootedClusters.clear()
  expectCommittedCount(COUNTS_FILE, name, await countComputedSteps(work), TOLERANCE)
})

test.each(
  sampleRows(
    [
      ['fakeNodes', 5],
      ['nodes', 1],
    ] as const,
    1,
  ),
)('steps per pod stay level when a cluster of %s grows sixfold', async (option, nodes) => {
  const countPerPod = async (factor: number): Promise<number> => {
    const options: ClusterOptions = { [option]: nodes * factor }
    const cluster = createLargeCluster(options)
    const pods = 40 * factor
    return (await countComputedSteps(() => measureRollout(cluster, pods))) / pods
  }
  expect(await countPerPod(6)).toBeLessThan((await countPerPod(1)) * TOLERANCE)
})

test.runIf(IS_SOAK)('a policy adds few steps to a rollout on many nodes', async () => {
  const plain = createLargeCluster({ nodes: 30 })
  const count = (cluster: typeof plain) => countComputedSteps(() => measureRollout(cluster, 60))
  expect(await count(withPolicy(plain.fork()))).toBeLessThan((await count(plain)) * TOLERANCE)
})
