import { expect, test } from 'vitest'
import type { Workload } from '#cluster/queries/workloads'
import { web } from '#test/integration/manifest-check/fixtures'
import { addReplica, addStartupProbe, protectRequests } from '#testing/check/fixes'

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
  ['lacks a probe and a port', { readinessProbe: undefined, ports: undefined }, []],
  ['lacks both', { lifecycle: undefined, readinessProbe: undefined }, [delay, probe, { ...delay, ...probe }]],
])('the patches against dropped requests, smallest first, for a container that %s', (_, container, changes) => {
  expect(protectRequests(toWorkload(web({}, {}, container))).map(({ patch }) => patch)).toEqual([
    ...changes.map(patchContainer),
    patchPods({ terminationGracePeriodSeconds: 120 }),
  ])
})

test('only a Deployment without a claim gets another replica', () => {
  const claiming = web({}, { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'v' } }] })
  expect([claiming, { ...web(), kind: 'StatefulSet' }].flatMap((each) => addReplica(toWorkload(each)))).toEqual([])
  expect(addReplica(toWorkload(web({}, { volumes: [{ name: 'v', emptyDir: {} }] })))).toEqual([
    {
      object: 'Deployment/default/web',
      description: 'Run 3 replicas of web, if the program allows it.',
      patch: { spec: { replicas: 3 } },
    },
  ])
})

test('a startup probe is derived from the existing one, or else from the liveness probe', () => {
  const [livenessProbe, startupProbe] = [{ tcpSocket: { port: 1 } }, { tcpSocket: { port: 2 } }]
  const listPatches = (container: object) =>
    addStartupProbe(toWorkload(web({}, {}, container))).map(({ patch }) => patch)
  const extend = (base: object) =>
    patchContainer({ startupProbe: { ...base, periodSeconds: 10, failureThreshold: 30 } })
  expect(listPatches({})).toEqual([])
  expect(listPatches({ livenessProbe })).toEqual([extend(livenessProbe)])
  expect(listPatches({ livenessProbe, startupProbe })).toEqual([extend(startupProbe)])
})
