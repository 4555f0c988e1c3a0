import { describe, expect, test } from 'vitest'
import { applyDefaults } from '#api/defaults/defaults'
import { decodeObject } from '#api/schema/decoding'
import {
  flagSchemaNormalized,
  isFlaggedSchemaNormalized,
  propagateSchemaNormalizedFlag,
} from '#api/schema/normalized-cache'
import { findResourceByName, type ResourceInfo, type Schema } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { profile } from '#test/support/profile'

const getResourceInfo = (name: string): ResourceInfo => findResourceByName(profile, name) as ResourceInfo
const getSpecSchema = (name: string): Schema => getResourceInfo(name).schema.properties?.['spec'] as Schema
const getProperties = (schema: Schema) => schema.properties as NonNullable<Schema['properties']>

describe('a value marked as normalized', () => {
  const podSpec = { containers: [{ name: 'web', unknownField: 'ignored' }], securityContext: {} }
  const spec = { replicas: 1, template: { metadata: {}, spec: podSpec } }
  flagSchemaNormalized(getSpecSchema('deployments.apps'), spec)

  test('is marked only for its own type', () => {
    expect(isFlaggedSchemaNormalized(getProperties(getSpecSchema('deployments.apps')), spec)).toBe(true)
    expect(isFlaggedSchemaNormalized(getProperties(getSpecSchema('replicasets.apps')), spec)).toBe(false)
  })
  test('has its nested structs marked, so a template spec is recognized in a Pod', () => {
    expect(isFlaggedSchemaNormalized(getProperties(getSpecSchema('pods')), podSpec)).toBe(true)
    expect(isFlaggedSchemaNormalized(getProperties(getSpecSchema('pods')), { ...podSpec })).toBe(false)
  })
  test('passes the mark on to a defaulted copy', () => {
    const withDefaults = { ...podSpec, enableServiceLinks: true }
    expect(propagateSchemaNormalizedFlag({ ...podSpec }, withDefaults)).toBe(false)
    expect(propagateSchemaNormalizedFlag(podSpec, withDefaults)).toBe(true)
    expect(isFlaggedSchemaNormalized(getProperties(getSpecSchema('pods')), withDefaults)).toBe(true)
  })
  test('is skipped by decoding, even if it has unknown fields', () => {
    const pods = getResourceInfo('pods')
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: podSpec, status: {} }
    expect((decodeObject(pods.schema, pod).value as typeof pod).spec).toBe(podSpec)
  })
})

test('decoding and defaulting leave stored objects unchanged', () => {
  const cluster = createCluster({ nodes: 2, kubernetesVersion: profile.features.release })
  cluster.apply(WORKLOADS)
  cluster.runUntil(() => cluster.get('pods').length >= 4, { within: '5m' })
  cluster.run('1m')
  for (const resource of ['deployments.apps', 'replicasets.apps', 'pods', 'nodes', 'services', 'namespaces']) {
    const stored = cluster.get<ApiObject>(resource)
    expect(stored.length).toBeGreaterThan(0)
    for (const object of stored) {
      const { value } = decodeObject(getResourceInfo(resource).schema, structuredClone(object))
      expect(
        deepEqual(applyDefaults(getResourceInfo(resource), value), object),
        `${resource} ${object.metadata.name}`,
      ).toBe(true)
    }
  }
})

const WORKLOADS = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: nginx, ports: [{ containerPort: 80 }] }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: v1
kind: Pod
metadata: { name: one }
spec:
  volumes: [{ name: v, emptyDir: {} }]
  containers: [{ name: c, image: nginx, resources: { limits: { cpu: 100m } }, volumeMounts: [{ name: v, mountPath: /v }] }]
---
apiVersion: v1
kind: Pod
metadata: { name: other }
spec:
  initContainers: [{ name: i, image: nginx, command: [sh, -c, exit 0] }]
  containers: [{ name: c, image: nginx, livenessProbe: { httpGet: { port: 80 } } }]
`
