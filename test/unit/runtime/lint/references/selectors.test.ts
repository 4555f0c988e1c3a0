import { expect, test } from 'vitest'
import { namedTargetPort, podSelector, sharedSelector } from '#runtime/lint/references/selectors'
import {
  type Case,
  database,
  describeBroken,
  gateway,
  OPTIONS,
  object,
  permit,
  service,
  toHistory,
  workload,
} from './fixtures.ts'

const labels = { app: 'shop' }
const web = workload('web', { labels, container: { ports: [{ name: 'http', containerPort: 8080 }] } })
const replicas = workload('db', { kind: 'StatefulSet', labels })
const selecting = (selector: object, key = 'front') => service(key, { selector })
const budget = (selector?: object, key = 'front') =>
  object('policy/v1', 'PodDisruptionBudget', key, { spec: { selector } })
const leader = selecting({ ...labels, role: 'leader' })
const unrelated = selecting({ app: 'postgres' })
const spare = budget({ matchLabels: { ...labels, role: 'witness' } })
const own = budget({ matchLabels: labels }, 'own')
const byExpression = budget({ matchExpressions: [{ key: 'tier', operator: 'Exists' }] })

test.each<Case>([
  ['a template', false, [selecting(labels)]],
  ['an earlier template', false, [selecting(labels), workload('web')]],
  [
    'a pod that had the label',
    false,
    [
      leader,
      object('v1', 'Pod', 'a', { spec: {} }, { labels: { ...labels, role: 'leader' } }),
      object('v1', 'Pod', 'a', { spec: {} }),
    ],
  ],
  ['no labels', false, [selecting({}, 'other/front'), budget()]],
  ['the type ExternalName', false, [service('front', { type: 'ExternalName', selector: { app: 'x' } })]],
  ['the namespace kube-system', false, [selecting(labels, 'kube-system/front')]],
  ['a budget that matches', false, [budget({ matchLabels: labels })]],
  ['a spare budget', false, [spare, own, workload('other')]],
  [
    'a budget that leaves a similar workload unprotected',
    true,
    [spare, own, workload('other', { labels: { role: 'witness' } })],
  ],
  ['a budget that resembles no workload', true, [budget({ matchLabels: { app: 'other' } }), own]],
  ['a spare Service', true, [leader, own]],
  ['an expression', true, [byExpression]],
  ['an expression and an operator', false, [byExpression, database('db')]],
  ['an operator', false, [unrelated, database('db')]],
  ['an operator elsewhere', true, [unrelated, database('other/db')]],
  ['an operator and a typo', true, [selecting({ app: 'shpo' }), database('db'), workload('mailer')]],
  ['an operator and a namesake', true, [selecting({ app: 'postgres' }, 'web'), database('db')]],
  [
    'custom resources without pods',
    true,
    [unrelated, gateway('edge'), object('monitoring.coreos.com/v1', 'ServiceMonitor', 'a')],
  ],
  ['the label of a Gateway', false, [selecting({ 'gateway.networking.k8s.io/gateway-name': 'edge' }), gateway('edge')]],
  [
    'a Gateway among its labels',
    false,
    [selecting({ 'istio.io/gateway-name': 'edge', tier: 'proxy' }), gateway('edge')],
  ],
  ['the label of no Gateway', true, [selecting({ 'gateway.networking.k8s.io/gateway-name': 'edge' })]],
  ['a program that may create pods', false, [unrelated, ...permit('create', 'pods')]],
  ['a program that may patch its pod', false, [leader, ...permit('patch', 'pods')]],
  ['a program that may update all pods', false, [leader, ...permit('update', 'pods', { key: '/role' })]],
  ['a program that may read its pod', true, [leader, ...permit('get', 'pods')]],
  ['the permission of another account', true, [leader, ...permit('patch', 'pods', { subject: { name: 'other' } })]],
  [
    'the permission of another namespace',
    true,
    [leader, ...permit('patch', 'pods', { subject: { namespace: 'other' } })],
  ],
  ['the permission of a user', true, [leader, ...permit('patch', 'pods', { subject: { kind: 'User' } })]],
  ['a permission and another value', true, [unrelated, ...permit('patch', 'pods')]],
  ['the name of a future replica', false, [replicas, selecting({ 'statefulset.kubernetes.io/pod-name': 'db-12' })]],
  ['the index of a future replica', false, [replicas, selecting({ 'apps.kubernetes.io/pod-index': '2' })]],
  ['the name of no replica', true, [replicas, selecting({ 'statefulset.kubernetes.io/pod-name': 'web-0' })]],
])('a selector with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(podSelector, [web, ...objects]) !== '').toBe(isBroken)
})

test('the problem shows the nearest labels', () => {
  expect(
    describeBroken(podSelector, [
      web,
      workload('api', { labels: { app: 'api', tier: 'a' } }),
      selecting({ app: 'apx' }),
    ]),
  ).toBe(
    'selects pods with app=apx, but no pod or pod template in its namespace ever matched (the pods of Deployment/default/api have app=api)',
  )
  expect(describeBroken(podSelector, [web, selecting(labels, 'other/front')])).toBe(
    'selects pods with app=shop, but no pod or pod template in its namespace ever matched (the namespace had no workload)',
  )
})

const shared = (port = {}, spec = {}) =>
  service('front', { selector: labels, ports: [{ port: 80, targetPort: 8080, ...port }], ...spec })
const worker = (fields = {}) => workload('worker', { labels, ...fields })

test.each<Case>([
  ['a declared port', false, [worker({ container: { ports: [{ containerPort: 8080 }] } })]],
  ['a probed port', false, [worker({ container: { readinessProbe: { tcpSocket: { port: 8080 } } } })]],
  ['the port in an argument', false, [worker({ container: { args: ['--port=8080'] } })]],
  ['the port of a peer in an argument', true, [worker({ container: { args: ['--server=web:8080'] } })]],
  ['the same program', false, [worker({ container: { image: 'web:canary' } })]],
  ['the same image and another command', true, [worker({ container: { image: 'web', command: ['work'] } })]],
  ['a port that neither declares', false, [shared({ targetPort: 9000 })]],
  ['a named port', false, [shared({ targetPort: 'http' })]],
  ['a metrics port', false, [shared({ name: 'metrics' })]],
  ['no cluster IP', false, [shared({}, { clusterIP: 'None' })]],
  ['no replicas', false, [worker({ replicas: 0 })]],
  ['a hook', false, [worker({ annotations: { 'helm.sh/hook': 'test' } })]],
  ['other labels', false, [worker({ labels: {} })]],
])('a Service of two workloads with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(sharedSelector, [web, shared(), worker(), ...objects]) !== '').toBe(isBroken)
})

test('a profile decides whether the other workload serves the port', () => {
  expect(
    describeBroken(sharedSelector, [web, shared(), worker()], {
      images: [{ image: 'worker', serves: [{ port: 8080 }] }],
    }),
  ).toBe('')
  expect(
    describeBroken(sharedSelector, [web, shared(), worker()], {
      images: [{ image: 'worker', serves: [{ port: 9000 }] }],
    }),
  ).toBe(
    'also sends requests to port 8080 of Deployment/default/worker, but that workload does not declare the port, unlike Deployment/default/web',
  )
})

test.each(['web', 'front'])('a workload that never existed together with %s shares no requests', (name) => {
  const history = toHistory([web, shared(), worker()])
  expect(
    sharedSelector.resolve({ ...history, haveCoexisted: ({ metadata }) => metadata.name !== name }, OPTIONS),
  ).toEqual([])
})

const grpcPorts = [{ name: 'grpc', containerPort: 9000 }]
const podWithInitContainer = (fields: object) =>
  object('v1', 'Pod', 'a', { spec: { containers: [], initContainers: [{ ports: grpcPorts, ...fields }] } }, { labels })

test.each<Case>([
  ['no such port', true, []],
  ['a declared name', false, [shared({ targetPort: 'http' })]],
  ['a number', false, [shared({ targetPort: 9000 })]],
  ['the name in a second workload', false, [worker({ container: { ports: grpcPorts } })]],
  ['the name in an earlier template', false, [worker({ container: { ports: grpcPorts } }), worker()]],
  ['the name in a workload that it does not select', true, [worker({ labels: {}, container: { ports: grpcPorts } })]],
  ['the name in a sidecar', false, [podWithInitContainer({ restartPolicy: 'Always' })]],
  ['the name in an init container', true, [podWithInitContainer({})]],
  ['a selector that matches nothing', false, [shared({ targetPort: 'grpc' }, { selector: { app: 'x' } })]],
  ['a metrics port', false, [shared({ name: 'metrics', targetPort: 'grpc' })]],
  ["the port of Istio's sidecar", false, [shared({ targetPort: 'http-envoy-prom' })]],
  ["the port of Linkerd's sidecar", false, [shared({ targetPort: 'linkerd-admin' })]],
  ["the port of Dapr's sidecar", false, [shared({ targetPort: 'dapr-http' })]],
  ['no cluster IP', false, [shared({ targetPort: 'grpc' }, { clusterIP: 'None' })]],
])('the named targetPort of a Service with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(namedTargetPort, [web, shared({ targetPort: 'grpc' }), ...objects]) !== '').toBe(isBroken)
})

test('a broken targetPort is reported with the names that exist', () => {
  expect(describeBroken(namedTargetPort, [web, shared({ targetPort: 'htp' })])).toBe(
    'forwards port 80 to the targetPort "htp", but no pod that it selects ever had a port of that name (port names: http)',
  )
})
