/** Property test that compares the scheduler's feasibility decisions with a simple reference model. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { assumePod, type SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { findNodesThatFitPod, runPreFilterPlugins } from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import { findHighestScoringNodes, runScorePlugins } from '#machines/control-plane/kube-scheduler/framework/scoring'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

interface NodeModel {
  readonly name: string
  readonly cpu: number
  readonly pods: number
  readonly zone: string
  readonly tainted: boolean
  readonly cordoned: boolean
}
interface PodModel {
  readonly cpu: number
  readonly zone: string | undefined
  readonly tolerates: boolean
  readonly port: number | undefined
  /** If true, the pod must not share a zone with another pod of its app. */
  readonly antiAffinity: boolean
  readonly app: string
}
interface PlacedPodModel extends PodModel {
  readonly on: string
}

const ZONES = ['east', 'west', 'north']
const ZONE = 'topology.kubernetes.io/zone'
const nodeModels = fc.array(
  fc.record({
    cpu: fc.integer({ min: 0, max: 6 }),
    pods: fc.integer({ min: 1, max: 4 }),
    zone: fc.constantFrom(...ZONES),
    tainted: fc.boolean(),
    cordoned: fc.boolean(),
  }),
  { minLength: 1, maxLength: 6 },
)
const podModels = fc.array(
  fc.record({
    cpu: fc.integer({ min: 0, max: 3 }),
    zone: fc.option(fc.constantFrom(...ZONES), { nil: undefined }),
    tolerates: fc.boolean(),
    port: fc.option(fc.constantFrom(80, 443), { nil: undefined }),
    antiAffinity: fc.boolean(),
    app: fc.constantFrom('web', 'api'),
  }),
  { maxLength: 15 },
)

/** The reference model of the Filter plugins. */
function fitsInModel(
  podModel: PodModel,
  nodeModel: NodeModel,
  placedPods: readonly PlacedPodModel[],
  getZone: (name: string) => string,
): boolean {
  const podsOnNode = placedPods.filter(({ on }) => on === nodeModel.name)
  const sameAppInZone = placedPods.filter(({ on, app }) => getZone(on) === nodeModel.zone && app === podModel.app)
  return (
    !nodeModel.cordoned &&
    (!nodeModel.tainted || podModel.tolerates) &&
    (podModel.zone === undefined || podModel.zone === nodeModel.zone) &&
    podsOnNode.length < nodeModel.pods &&
    podsOnNode.reduce((sum, { cpu }) => sum + cpu, podModel.cpu) <= nodeModel.cpu &&
    podsOnNode.every(({ port }) => port === undefined || port !== podModel.port) &&
    !sameAppInZone.some(({ antiAffinity }) => antiAffinity || podModel.antiAffinity)
  )
}

const toNode = ({ name, cpu, pods, zone, tainted, cordoned }: NodeModel) =>
  makeNode(name, {
    metadata: { labels: { [ZONE]: zone } },
    spec: {
      ...(cordoned ? { unschedulable: true } : {}),
      ...(tainted ? { taints: [{ key: 'own', effect: 'NoSchedule' }] } : {}),
    },
    status: { allocatable: { cpu: `${cpu}`, memory: '8Gi', pods: `${pods}` } },
  } as object)

const toPod = ({ cpu, zone, tolerates, port, antiAffinity, app }: PodModel, i: number) =>
  makePodWithRequests(`p${i}`, {
    metadata: { labels: { app } },
    spec: {
      containers: [
        {
          name: 'main',
          resources: { requests: { cpu: `${cpu}` } },
          ...(port === undefined ? {} : { ports: [{ containerPort: port, hostPort: port }] }),
        },
      ],
      ...(zone === undefined ? {} : { nodeSelector: { [ZONE]: zone } }),
      ...(tolerates ? { tolerations: [{ key: 'own', operator: 'Exists' }] } : {}),
      ...(antiAffinity ? { affinity: { podAntiAffinity: zoneAntiAffinity(app) } } : {}),
    },
  } as object)

const zoneAntiAffinity = (app: string) => ({
  requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector: { matchLabels: { app } }, topologyKey: ZONE }],
})

/** Returns the node that the scheduler selects, or undefined if the pod is unschedulable. */
function selectNode(info: ReturnType<typeof toPodInfo>, cache: SchedulerCache): string | undefined {
  const pre = runPreFilterPlugins(info, cache)
  const { feasible } = findNodesThatFitPod(info, cache, pre, 0)
  return feasible.length === 0
    ? undefined
    : findHighestScoringNodes(feasible, runScorePlugins(info, cache, feasible).totals)[0]?.name
}

test('a scheduled pod fits its node, and an unschedulable pod fits no node', async () => {
  await fc.assert(
    fc.property(nodeModels, podModels, (generatedNodes, generatedPods) => {
      const list = generatedNodes.map((nodeModel, i) => ({ ...nodeModel, name: `n${i}` }))
      const getZone = (name: string) => list.find((nodeModel) => nodeModel.name === name)?.zone ?? ''
      let cache = makeSchedulerCache(list.map(toNode))
      const placedPods: PlacedPodModel[] = []
      for (const [i, podModel] of generatedPods.entries()) {
        const info = toPodInfo(toPod(podModel, i))
        const on = selectNode(info, cache)
        const fitting = list
          .filter((nodeModel) => fitsInModel(podModel, nodeModel, placedPods, getZone))
          .map(({ name }) => name)
        if (on === undefined) expect(fitting).toEqual([])
        else {
          expect(fitting).toContain(on)
          placedPods.push({ ...podModel, on })
          cache = assumePod(cache, info, on)
        }
      }
    }),
    { numRuns: 200 },
  )
})
