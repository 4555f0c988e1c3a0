/** The rows of the benchmark in which many routes lead to one Service. Each returns CPU time. */

import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { measureCpu } from './usage.ts'

type RouteKind = keyof typeof ROUTES

const ROUTES = {
  Ingress: (name: string) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name },
    spec: {
      ingressClassName: 'nginx',
      rules: [
        {
          host: `${name}.example.com`,
          http: {
            paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }],
          },
        },
      ],
    },
  }),
  HTTPRoute: (name: string) => ({
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    metadata: { name },
    spec: {
      parentRefs: [{ name: 'edge' }],
      hostnames: [`${name}.example.com`],
      rules: [{ backendRefs: [{ name: 'web', port: 80 }] }],
    },
  }),
}

function createWebCluster(): Cluster {
  const cluster = createCluster({ nodes: 2, ingress: true })
  cluster.kubectl('create deployment web --image=nginx --replicas=2')
  cluster.kubectl('expose deployment web --port=80')
  return cluster
}

function applyRoutes(cluster: Cluster, kind: RouteKind, count: number): void {
  cluster.apply(Array.from({ length: count }, (_, i) => ROUTES[kind](`site-${i}`)))
  cluster.waitForReady()
}

export function measureRouteCreation(kind: RouteKind, count: number): Promise<number> {
  const cluster = createWebCluster()
  return measureCpu(() => applyRoutes(cluster, kind, count))
}

export function measureRolloutBehindRoutes(kind: RouteKind, count: number): Promise<number> {
  const cluster = createWebCluster()
  applyRoutes(cluster, kind, count)
  return measureCpu(() => {
    cluster.kubectl.rolloutRestart('deployment/web')
    cluster.run('20s')
  })
}
