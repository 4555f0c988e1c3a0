/** Takes one mutant of each kind from `npm run bench -- applications`, and every correct variant. CI runs a sample. */
import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { sampleRows } from '#test/support/soak'
import { APPLICATION, runTest } from './application.ts'
import { VARIANTS } from './variants.ts'

const UNKNOWN_STORAGE_CLASS = 'storage class of the platform'

function runVariant(name: string) {
  const variant = VARIANTS.find((each) => each.name === name)
  assert.ok(variant, name)
  return runTest(variant.manifests)
}

test('each variant differs from the application, and 121 break it', () => {
  for (const { name, manifests } of VARIANTS) if (name !== 'unchanged') expect(manifests, name).not.toEqual(APPLICATION)
  expect(VARIANTS.filter(({ effect }) => effect === 'breaks')).toHaveLength(121)
})

test.each(
  sampleRows(
    VARIANTS.filter(({ name, effect }) => effect === 'correct' && name !== UNKNOWN_STORAGE_CLASS),
    3,
  ),
)('the correct variant $name passes without a warning', ({ manifests }) => {
  expect(runTest(manifests)).toEqual({ outcome: 'passes', message: '' })
})

test.each(
  sampleRows(
    [
      [UNKNOWN_STORAGE_CLASS, 'there is no StorageClass gp3'],
      ['ServiceAccount/api delete', 'serviceaccount "api" not found'],
      ['ConfigMap/web data.API_URL host', 'no record for apix'],
      ['Secret/db stringData.url key', "couldn't find key url"],
      ['Secret/db stringData.url port', 'Service default/db has no port 5433'],
      ['PersistentVolumeClaim/data metadata.name', 'there is no PersistentVolumeClaim default/data'],
      ['Deployment/api containers.0.env.0.name', 'has no variable DATABASE_URL'],
      ['StatefulSet/db containers.0.readinessProbe.tcpSocket.port', '5433: connect: connection refused'],
      ['Service/web delete', 'Service default/web does not exist'],
      ['Service/web spec.ports.0.targetPort', 'a port named httpx'],
      ['Service/api spec.selector.app', 'app=apix of Service default/api matches no pod'],
      ['Ingress/web spec.rules.0.host', 'shop.example.comx'],
      ['Gateway/edge spec.listeners.0.hostname', 'Gateway default/edge refuses HTTPRoute default/api'],
      ['HTTPRoute/api spec.rules.0.matches.0.path.value', '/ordersx'],
      ['HTTPRoute/api spec.rules.0.backendRefs.0.port', 'Service default/api has no port 81'],
      ['NetworkPolicy/dns delete', 'allows 53/UDP'],
      ['NetworkPolicy/web spec.egress.0.ports.0.port', '8081/TCP to pods with app=api'],
      ['NetworkPolicy/db spec.ingress.0.from.0.podSelector.matchLabels.app', 'from pods with app=apix'],
    ],
    6,
  ),
)('%s fails, and names the cause', (name, cause) => {
  expect(runVariant(name)).toEqual({ outcome: 'fails', message: expect.stringContaining(cause) })
})

test.each(
  sampleRows(
    [
      ['ConfigMap/api data.api.conf key', 'broken-reference:Deployment/default/api'],
      ['Secret/web-tls delete', 'broken-reference:Ingress/default/web'],
      ['HTTPRoute/api spec.parentRefs.0.namespace', 'broken-reference:HTTPRoute/default/api'],
      ['HorizontalPodAutoscaler/web spec.scaleTargetRef.name', 'broken-reference:HorizontalPodAutoscaler/default/web'],
      ['PodDisruptionBudget/web spec.selector.matchLabels.app', 'broken-reference:PodDisruptionBudget/default/web'],
      ['Deployment/api containers.0.livenessProbe.tcpSocket.port', 'undeclared-port:Deployment/default/api'],
    ],
    2,
  ),
)('%s gets the warning %s', (name, id) => {
  expect(runVariant(name)).toEqual({ outcome: 'warns', message: expect.stringContaining(id) })
})
