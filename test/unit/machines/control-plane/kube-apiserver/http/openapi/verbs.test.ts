import { expect, test } from 'vitest'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import {
  buildOpenApiObjectOperations,
  buildOpenApiSubresourceOperations,
  type OpenApiResource,
} from '#machines/control-plane/kube-apiserver/http/openapi/verbs'
import { profile } from '#test/support/profile'

const describeResource = (resource: string): OpenApiResource => {
  const resourceInfo = findResourceByName(profile, resource) as ResourceInfo
  const { group, kind, version } = resourceInfo
  return { prefix: 'V1', name: `Namespaced${kind}`, kind: { group, kind, version }, resourceInfo }
}
const getSubresourceOperations = (resource: string, name: string) => {
  const { resourceInfo } = describeResource(resource)
  const subresource = resourceInfo.subresourceInfos.find((candidate) => candidate.name === name)
  if (subresource === undefined) throw new Error(`${resource} have no ${name}`)
  return buildOpenApiSubresourceOperations(profile, describeResource(resource), subresource)
}

test('an object has operations only for its supported verbs', () => {
  expect(Object.keys(buildOpenApiObjectOperations(describeResource('pods'), ['get', 'update']))).toEqual(['get', 'put'])
  expect(Object.keys(buildOpenApiObjectOperations(describeResource('pods'), ['delete', 'patch']))).toEqual([
    'delete',
    'patch',
  ])
})
test('deleting a Pod returns the Pod, and deleting a Deployment returns a Status', () => {
  expect(buildOpenApiObjectOperations(describeResource('pods'), ['delete'])['delete']?.schema).toBe(
    'io.k8s.api.core.v1.Pod',
  )
  expect(buildOpenApiObjectOperations(describeResource('deployments.apps'), ['delete'])['delete']?.schema).toMatch(
    /meta\.v1\.Status$/,
  )
})
test('a subresource uses the schema of its own kind and group', () => {
  expect(getSubresourceOperations('deployments.apps', 'status')['get']?.schema).toBe('io.k8s.api.apps.v1.Deployment')
  expect(getSubresourceOperations('deployments.apps', 'scale')['get']?.schema).toBe('io.k8s.api.autoscaling.v1.Scale')
  expect(getSubresourceOperations('pods', 'binding')['post']?.schema).toBe('io.k8s.api.core.v1.Binding')
})
test('log returns a string, and exec is not published', () => {
  expect(getSubresourceOperations('pods', 'log')['get']?.schema).toBe('string')
  expect(getSubresourceOperations('pods', 'exec')).toEqual({})
})
