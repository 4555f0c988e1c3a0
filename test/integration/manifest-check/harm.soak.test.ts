/** Harm is neither hidden behind unrelated harm, nor found in a state that only an experiment creates. */
import { expect, test } from 'vitest'
import { defineExperiment, type Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests, type ManifestCheckReport } from '#runtime/public-api/testing'
import {
  annotatePods,
  budget,
  configMap,
  object,
  pod,
  script,
  service,
  slow,
  statefulSet,
  web,
} from '#test/support/fixtures/manifest-check'

const SMALL: CheckManifestsOptions = { verify: false, timeout: '1m', cluster: { nodes: 1, zones: 1 } }
const listCauses = ({ findings }: ManifestCheckReport) =>
  findings.filter(({ status }) => status !== 'existing').map(({ severity, cause }) => `${severity} ${cause}`)
const release = <T extends ReturnType<typeof web>>(workload: T, annotations = {}) =>
  annotatePods(workload, { release: '2', ...annotations })

const ignoresSigterm = web({ replicas: 1 }, { terminationGracePeriodSeconds: 8 }, script('httpd -f -p 80'))
const recreating = web({ strategy: { type: 'Recreate' } })
const REQUEST = 'wget -qO- http://web'
const fragileClient = pod(
  'client',
  {},
  script(`until ${REQUEST}; do sleep 1; done; while ${REQUEST}; do sleep 1; done`),
)
const withClient = [web({ replicas: 1 }, {}, slow), service(), fragileClient]
const mayNotReturn = [
  object('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicy', {
    matchConstraints: {
      resourceRules: [{ apiGroups: ['apps'], apiVersions: ['*'], operations: ['UPDATE'], resources: ['deployments'] }],
    },
    validations: [{ expression: 'has(object.spec.template.metadata.annotations)' }],
  }),
  object('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicyBinding', {
    policyName: 'web',
    validationActions: ['Deny'],
  }),
]

test.each<[string, Manifest[], Manifest[], string[]]>([
  ['stops pods that any restart would kill too', [ignoresSigterm], [release(ignoresSigterm)], []],
  [
    'adds replicas together with a budget that needs them',
    [web({ replicas: 1 })],
    [web({ replicas: 3 }), budget({ maxUnavailable: undefined, minAvailable: 2 })],
    [],
  ],
  [
    'shrinks a StatefulSet to one replica, and replaces that',
    [statefulSet(), service()],
    [release(statefulSet({ replicas: 1 })), service()],
    ['warning single-replica'],
  ],
  [
    'has downtime, and cannot be rolled back',
    [web({ strategy: { rollingUpdate: { maxSurge: 1 } } }), service(), ...mayNotReturn],
    [release(recreating), service(), ...mayNotReturn],
    ['error update-strategy', 'warning failed-rollback'],
  ],
  [
    'changes a dependency whose client would not survive the loss of its only pod',
    withClient,
    [release(web({ replicas: 1 }, {}, slow)), ...withClient.slice(1), configMap()],
    [],
  ],
  [
    'answers more slowly',
    [web(), service()],
    [release(web(), { 'orrery.dev/behaviour': 'requestTime: 2s' }), service()],
    [],
  ],
])('an upgrade that %s', (_, base, manifests, causes) => {
  const report = checkManifests(manifests, { ...SMALL, experiments: ['upgrade'], base })
  expect(listCauses(report)).toEqual(causes)
})

test('an outage that goes on is not hidden behind the measured downtime of a single replica', () => {
  const experiment = defineExperiment({
    name: 'misroute',
    traffic: 'involuntary',
    disrupt({ cluster }) {
      cluster.kubectl.patch('service/web', { spec: { selector: { app: 'other' } } })
      cluster.kubectl.delete(`pod/${cluster.get('pods', { namespace: 'default' })[0]?.metadata.name}`)
    },
  })
  const options = { ...SMALL, experiments: ['misroute'], customExperiments: [experiment] }
  expect(listCauses(checkManifests([web({ replicas: 1 }), service()], options))).toEqual(['error unexplained'])
})

test('an upgrade waits for a renamed workload that is ready before it listens', () => {
  const late = web({}, {}, { ...script('sleep 25; httpd -f -p 80'), readinessProbe: undefined })
  const renamed = { ...late, metadata: { name: 'renamed' } }
  const base = [ignoresSigterm, service()]
  const report = checkManifests([renamed, service()], { ...SMALL, experiments: ['upgrade'], base })
  expect(listCauses(report).join()).not.toContain('unexplained')
})

test('requests that fail long after the last change to a pod are not blamed on that change', () => {
  const experiment = defineExperiment({
    name: 'misroute',
    traffic: 'voluntary',
    disrupt({ cluster }) {
      cluster.kubectl.delete(`pod/${cluster.get('pods', { namespace: 'default' })[0]?.metadata.name}`)
      cluster.run('1m')
      cluster.kubectl.patch('service/web', { spec: { selector: { app: 'other' } } })
      cluster.run('3s')
      cluster.kubectl.patch('service/web', { spec: { selector: { app: 'web' } } })
    },
  })
  const options = { ...SMALL, experiments: ['misroute'], customExperiments: [experiment] }
  expect(listCauses(checkManifests([web(), service()], options))).toEqual(['error unexplained'])
})

test('the downtime of a DaemonSet whose only zone is lost is measured', () => {
  const nodeSelector = { 'topology.kubernetes.io/zone': 'zone-a' }
  const agent = { ...web({ replicas: undefined }, { nodeSelector }), kind: 'DaemonSet' }
  const cluster = { nodes: 4, zones: 2 }
  const report = checkManifests([agent, service()], { ...SMALL, cluster, experiments: ['zone-loss'] })
  expect(listCauses(report)).toEqual([])
  expect(report.measurements.map(({ message }) => message).join()).toContain('0 of 2 replicas')
})

test('a port on both TCP and UDP gets requests over TCP', () => {
  const ports = ['UDP', 'TCP'].map((protocol) => ({ name: protocol.toLowerCase(), port: 53, targetPort: 80, protocol }))
  const abrupt = web({}, {}, { lifecycle: undefined })
  const report = checkManifests([abrupt, service({ ports })], { ...SMALL, experiments: ['rollout'] })
  expect(listCauses(report)).toEqual(['warning dropped-requests'])
  expect(report.untested).toEqual([])
})
