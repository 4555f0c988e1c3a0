/** Turns a case into the options of `testModel`. The CLI loads this file as a user's module. */
import { createHash } from 'node:crypto'
import { type Cluster, createCluster } from 'kube-orrery'
import { type AnyStateMachine, createMachine } from 'xstate'
import type { ModelCase, RunLog } from './case.ts'
import { createRegion, type Region } from './features.ts'

const DIGESTED_RESOURCES = ['pods', 'deployments', 'jobs', 'configmaps', 'endpointslices', 'leases', 'events']

export type GeneratedModel = ReturnType<typeof buildModel>

/** @param options.runs Receives a log for each call of `setup`. */
export function buildModel(modelCase: ModelCase, { skipIdle = true, hasAdvice = true, runs = [] as RunLog[] } = {}) {
  const { name, seed, features, paths, ...waits } = modelCase
  const regions = features.map(createRegion)
  const merge = <K extends keyof Region>(field: K): NonNullable<Region[K]> =>
    Object.assign({}, ...regions.map((region) => region[field]))
  const states = Object.fromEntries(features.map(({ type }, index) => [type, (regions[index] as Region).chart]))
  const machine: AnyStateMachine = createMachine({ id: name, type: 'parallel', context: { replicas: 1 }, states })
  let log: RunLog
  const events = Object.entries(merge('events')).map(([type, action]) => {
    const logAndAct = (cluster: Cluster): void => {
      log.actions.push({ type, atMs: cluster.system.now })
      action(cluster)
    }
    return [type, logAndAct] as const
  })
  return {
    ...waits,
    ...(paths && { paths: paths.map((path) => path.map((type) => ({ type }))) }),
    machine,
    setup(): Cluster {
      log = { actions: [] }
      runs.push(log)
      const cluster = createCluster({ nodes: 1, seed, skipIdle, images: regions.flatMap(({ images = [] }) => images) })
      for (const region of regions) region.setup?.(cluster)
      return cluster
    },
    teardown(cluster: Cluster): void {
      log.endMs = cluster.system.now
      const objects = DIGESTED_RESOURCES.map((resource) => cluster.reader.list(resource))
      log.writes = createHash('sha256')
        .update(JSON.stringify([cluster.revision, objects]))
        .digest('hex')
    },
    events: Object.fromEntries(events),
    states: merge('states'),
    assertions: merge('assertions'),
    always: merge('always'),
    warnings: { [hasAdvice ? 'refused-events' : '*']: 'off' } as const,
  }
}
