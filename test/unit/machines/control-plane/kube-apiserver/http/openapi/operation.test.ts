import { expect, test } from 'vitest'
import {
  buildOpenApiQueryParameter,
  OPENAPI_RESPONSE_OK,
  type OpenApiOperation,
  renderOpenApiOperation,
} from '#machines/control-plane/kube-apiserver/http/openapi/operation'

const readOperation: OpenApiOperation = {
  id: 'readCoreV1NamespacedPod',
  action: 'get',
  kind: { group: '', kind: 'Pod', version: 'v1' },
  parameters: ['pretty'],
  statusCodes: [OPENAPI_RESPONSE_OK],
  schema: 'io.k8s.api.core.v1.Pod',
}

test('an operation lists its response in every media type, and a 401 response', () => {
  expect(renderOpenApiOperation(readOperation, 'core_v1')).toMatchObject({
    operationId: 'readCoreV1NamespacedPod',
    responses: {
      200: {
        content: { 'application/json': {}, 'application/vnd.kubernetes.protobuf': {}, 'application/yaml': {} },
      },
      401: { description: 'Unauthorized' },
    },
  })
})
test('requestBody appears only if there is a body, and pretty is left to the path item', () => {
  expect(renderOpenApiOperation(readOperation, 'core_v1')).not.toHaveProperty('requestBody')
  expect(renderOpenApiOperation(readOperation, 'core_v1')).not.toHaveProperty('parameters')
  const body = 'io.k8s.api.core.v1.Pod'
  expect(renderOpenApiOperation({ ...readOperation, body, consumes: ['*/*'] }, 'core_v1')).toHaveProperty(
    'requestBody.required',
    true,
  )
})
test('query parameters are typed as integer, boolean or string', () => {
  expect(['limit', 'watch', 'fieldSelector'].map((name) => buildOpenApiQueryParameter(name)['schema'])).toEqual([
    { type: 'integer', uniqueItems: true },
    { type: 'boolean', uniqueItems: true },
    { type: 'string', uniqueItems: true },
  ])
})
