import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { ApiServerHttpHarness } from '#test/support/api-server/http-harness'

const HINT = 'the simulated Kubernetes version is 1.32'
const TEMPLATES = '/api/v1/namespaces/default/podtemplates'
const buildTemplate = (field: string) => ({
  apiVersion: 'v1',
  kind: 'PodTemplate',
  metadata: { name: 'a' },
  template: { spec: { containers: [{ name: 'a', image: 'a', [field]: [] }] } },
})

test.each([
  { method: 'POST', path: TEMPLATES },
  { method: 'POST', path: `${TEMPLATES}?fieldValidation=Strict` },
  {
    method: 'PATCH',
    path: `${TEMPLATES}/a?fieldManager=a`,
    headers: { 'content-type': 'application/apply-patch+yaml' },
  },
])('$method $path warns about a newer field, but not about a misspelled one', (request) => {
  const getWarning = (field: string) =>
    new ApiServerHttpHarness().send({ ...request, body: buildTemplate(field) }).headers['warning'] ?? ''
  expect(getWarning('restartPolicyRules')).toContain(HINT)
  expect(getWarning('prots')).not.toContain(HINT)
})

test.each(['networking.k8s.io/v1/ipaddresses', 'resource.k8s.io/v1/namespaces/a/resourceclaims/b'])(
  '%s is not found, with a hint',
  (path) => {
    expect(new ApiServerHttpHarness().send({ path: `/apis/${path}` })).toMatchObject({
      code: 404,
      headers: { warning: expect.stringContaining(HINT) },
    })
  },
)

test('manifest errors name the simulated version', () => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion: '1.32' })
  expect(() => cluster.apply(JSON.stringify(buildTemplate('restartPolicyRules')))).toThrow(
    `needs Kubernetes 1.34 or later, and ${HINT}`,
  )
  expect(() => cluster.apply(JSON.stringify(buildTemplate('futureField')))).toThrow(HINT)
  for (const type of ['resource.k8s.io/v1, kind: DeviceClass', 'apps/v1, kind: FutureSet'])
    expect(() => cluster.apply(`{apiVersion: ${type}, metadata: {name: a}}`)).toThrow(HINT)
})
