/** The cost of `dependsOn`. */
import type { Cluster } from '#runtime/public-api/index'
import { createService, deployServices } from '#test/support/services'

/** Ten pods have a liveness probe that checks the database. */
export function createDependentProbes(): Cluster {
  const images = [{ image: 'shop/api', dependsOn: [{ url: 'db:5432', paths: ['/live'] }] }]
  const container = { livenessProbe: { httpGet: { port: 80, path: '/live' } } }
  return deployServices(
    { images },
    createService('db', { port: 5432 }),
    createService('api', { replicas: 10, container }),
  )
}

/** A request to `http://s0` makes `calls` calls, each from the service that the one before has reached. */
export function createCallChain(calls: number): Cluster {
  const images = Array.from({ length: calls }, (_, i) => ({ image: `shop/s${i}`, dependsOn: [`http://s${i + 1}`] }))
  return deployServices({ images }, Array.from({ length: calls + 1 }, (_, i) => createService(`s${i}`)).flat())
}

export function sendThroughChain(cluster: Cluster, requests: number): void {
  const traffic = cluster.traffic('http://s0', { perSecond: 100, requests })
  cluster.run(requests * 10 + 1_000)
  if (traffic.succeeded !== requests)
    throw new Error(`only ${traffic.succeeded} of ${requests} requests have succeeded`)
}
