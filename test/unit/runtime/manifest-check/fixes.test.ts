import { expect, test } from 'vitest'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import type { ClusterView } from '#runtime/manifest-check/queries/objects'
import { addPreStopSleep, addReadinessProbe, addStartupProbe } from '#runtime/manifest-check/rules/patches'
import { web } from '#test/support/fixtures/manifest-check'

const toWorkload = (object: object) =>
  ({ id: 'Deployment/default/web', object, members: [object], pods: [] }) as unknown as Workload
const patchPods = (spec: object) => ({ spec: { template: { spec } } })
const patchContainer = (fields: object) => patchPods({ containers: [{ name: 'web', ...fields }] })

const delay = { lifecycle: { preStop: { sleep: { seconds: 5 } } } }
const probe = { readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2 } }

test.each([
  ['has both', {}, []],
  ['lacks a preStop hook', { lifecycle: undefined }, [delay]],
  ['lacks a probe', { readinessProbe: undefined }, [probe]],
  ['lacks a probe and a port', { readinessProbe: undefined, ports: undefined }, [probe]],
])('the patches against dropped requests for a container that %s', (_, container, changes) => {
  const workload = toWorkload(web({}, {}, container))
  const patches = [...addPreStopSleep(workload), ...addReadinessProbe(workload, 80)]
  expect(patches.map(({ patch }) => patch)).toEqual(changes.map(patchContainer))
})

test('a startup probe is derived from the existing one, or else from the liveness probe', () => {
  const [livenessProbe, startupProbe] = [{ tcpSocket: { port: 1 } }, { tcpSocket: { port: 2 } }]
  const listPatches = (container: object, assumptions: object[] = []) =>
    addStartupProbe(toWorkload(web({}, {}, container)), {
      assumptions,
      get: () => [],
      reader: { list: () => [] },
    } as unknown as ClusterView).map(({ patch }) => patch)
  const extend = (base: object) =>
    patchContainer({ startupProbe: { ...base, periodSeconds: 10, failureThreshold: 30 } })
  expect(listPatches({})).toEqual([])
  expect(listPatches({ livenessProbe })).toEqual([extend(livenessProbe)])
  expect(listPatches({ livenessProbe, startupProbe })).toEqual([extend(startupProbe)])
  const undeclared = {
    feature: 'undeclared-port',
    object: 'Deployment/default/web',
    detail: 'port 1 is assumed to be open',
  }
  expect(listPatches({ livenessProbe }, [undeclared])).toEqual([])
})
