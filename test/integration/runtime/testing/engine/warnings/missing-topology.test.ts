import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { createApp } from '../dependency-fixtures.ts'
import { deployed, runBody } from '../fixtures.ts'

const ZONE = 'topology.kubernetes.io/zone'
const REGION = 'topology.kubernetes.io/region'
const term = (key: string) => `topologyKey: ${key}, labelSelector: {matchLabels: {app: vote}}`
const required = (kind: string, key = ZONE) =>
  `affinity: {${kind}: {requiredDuringSchedulingIgnoredDuringExecution: [{${term(key)}}]}}`
const preferred = (kind: string) =>
  `affinity: {${kind}: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {${term(ZONE)}}}]}}`
const spread = (action: string) =>
  `topologySpreadConstraints: [{maxSkew: 1, whenUnsatisfiable: ${action}, ${term(ZONE)}}]`

function play(pod: string, { cluster = deployed, before = (() => {}) as ScenarioBody } = {}) {
  const body: ScenarioBody = (s) => {
    s.apply(createApp('vote', { pod }))
    before(s)
    s.waitForReady()
  }
  const { status, warnings } = runBody(body, { cluster: cluster.fork(), within: '15s', stableFor: '1s', lookAhead: 0 })
  return { status, warnings: warnings.filter(({ id }) => id.startsWith('missing-topology')) }
}

test.each([
  ['a required anti-affinity', 'passed', required('podAntiAffinity'), 'keeps no pods apart'],
  ['a required affinity', 'failed', required('podAffinity'), 'lets the pod run nowhere'],
  ['DoNotSchedule', 'failed', spread('DoNotSchedule'), 'lets the pod run nowhere'],
  ['ScheduleAnyway', 'passed', spread('ScheduleAnyway'), 'preference for spreading'],
])('%s by zone is a warning without zones, in a test that has %s', (_, status, pod, effect) => {
  expect(play(pod)).toMatchObject({
    status,
    warnings: [
      {
        id: `missing-topology:${ZONE}`,
        message: `No node has the label ${ZONE}, which is a topologyKey of Deployment/default/vote.`,
        details: [expect.stringContaining(effect), expect.stringContaining('zones: 3')],
      },
    ],
  })
})

test.each([
  [REGION, 'zones: 3'],
  ['example.com/rack', '`labels` in the cluster option nodePools'],
])('the fix for %s names %s', (key, advice) => {
  expect(play(required('podAntiAffinity', key)).warnings[0]?.details?.at(-1)).toContain(advice)
})

test.each([
  ['a preferred anti-affinity', preferred('podAntiAffinity')],
  ['a preferred affinity', preferred('podAffinity')],
  ['a rule by host', required('podAntiAffinity', 'kubernetes.io/hostname')],
])('%s is no warning', (_, pod) => expect(play(pod)).toEqual({ status: 'passed', warnings: [] }))

test('the option zones supplies the zone and the region', () => {
  const pod = `${required('podAntiAffinity', REGION)}, ${spread('DoNotSchedule')}`
  expect(play(pod, { cluster: createCluster({ nodes: 1, zones: 1 }) })).toEqual({ status: 'passed', warnings: [] })
})

test('a label that a node has had for a while is no warning', () => {
  const before: ScenarioBody = ({ kubectl }) => {
    kubectl('label node node-1 rack=a')
    kubectl('label node node-1 rack-')
  }
  expect(play(required('podAntiAffinity', 'rack'), { before }).warnings).toEqual([])
})

test.each([
  ['constraints that are null', createApp('vote', { pod: 'topologySpreadConstraints: null' })],
  ['a custom kind named CronJob', '{apiVersion: example.com/v1, kind: CronJob, metadata: {name: a}, spec: {}}'],
])('the manifest check accepts %s', (_, manifest) => {
  const { findings } = checkManifests(`${createApp('web')}\n${manifest}`, {
    experiments: ['deploy'],
    cluster: { nodes: 1 },
  })
  expect(findings).toEqual([])
})

test('workloads with the same key share one warning', () => {
  const pod = required('podAntiAffinity')
  const before: ScenarioBody = (s) => void s.apply(createApp('count', { pod, replicas: 0 }))
  expect(play(pod, { before }).warnings.map(({ message }) => message)).toEqual([
    expect.stringContaining('of Deployment/default/count, Deployment/default/vote.'),
  ])
})

const twoNodes = createCluster({ nodes: 2, provided: { 'storageclass/local-path': [] } })
const VOLUME = 'volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]'

function shareClaim({ replicas = 2, claim = '', pod = '', restarts = false, cluster = twoNodes }) {
  const body: ScenarioBody = (s) => {
    s.apply(`${createApp('vote', { replicas, pod: `${VOLUME}, ${pod}`, container: 'volumeMounts: [{name: data, mountPath: /data}]' })}
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, ${claim}}}`)
    s.waitForReady()
    if (restarts) s.kubectl.rolloutRestart('deployment/vote')
    s.waitForReady()
  }
  const { status, warnings } = runBody(body, { cluster: cluster.fork(), stableFor: '1s', lookAhead: 0 })
  return { status, warnings }
}

test.each([
  ['replicas', {}],
  ['the pods of a rolling update', { replicas: 1, restarts: true }],
  ['replicas with a provided class', { claim: 'storageClassName: local-path' }],
])('%s that share a ReadWriteOnce claim on a node-local volume are a warning', (_, options) => {
  expect(shareClaim(options)).toMatchObject({
    status: 'passed',
    warnings: [
      {
        id: 'missing-topology:PersistentVolumeClaim/default/data',
        message: expect.stringContaining('Several pods of Deployment/default/vote'),
        details: [expect.stringContaining('Multi-Attach'), expect.stringContaining('option cloud')],
      },
    ],
  })
})

test.each([
  ['one replica', { replicas: 1 }],
  ['replicas that ask for one node', { pod: 'nodeSelector: {kubernetes.io/hostname: node-1}' }],
  ['replicas on the only node', { cluster: deployed }],
])('a ReadWriteOnce claim of %s is no warning', (_, options) => {
  expect(shareClaim(options)).toEqual({ status: 'passed', warnings: [] })
})
