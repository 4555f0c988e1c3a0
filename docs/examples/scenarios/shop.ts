/**
 * The story of the `npm start` demo, with three control planes. A shop is deployed on three workers, and one of them
 * loses power during a rollout of the shop's API. The rollout finishes on the remaining workers.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { type Cluster, scenario } from 'kube-orrery'

const MANIFESTS = new URL('../shop/', import.meta.url)
const DEPLOYMENTS = ['cart', 'api', 'web']
const NEW_API_IMAGE = 'registry.example.com/shop/api:1.5.0'

export const shopDemoScenario = scenario(
  'a worker is lost while the shop gets a new version',
  { nodes: 3, controlPlanes: 3 },
  ({ cluster, kubectl, faults, apply, run, runUntil, always, eventually, sometimes }) => {
    always('at most one cart pod is running', () => listRunningPods(cluster, 'cart').length <= 1)
    sometimes('both API versions are running', () => getApiImages(cluster).size > 1)

    for (const name of readdirSync(MANIFESTS).sort()) apply(readFileSync(new URL(name, MANIFESTS), 'utf8'))
    runUntil(isAvailable, { within: '10m' })
    always('at least one API pod is running', () => listRunningPods(cluster, 'api').length > 0)
    kubectl.setImage('deployment/api', { api: NEW_API_IMAGE }, { namespace: 'shop' })
    run('4s')
    faults.powerOff('node-2')
    runUntil(isRolledOut, { within: '20m' })
    faults.powerOn('node-2')
    runUntil(() => cluster.node('node-2').ready, { within: '5m' })
    eventually(
      'all Deployments are available and the API is rolled out',
      () => isAvailable(cluster) && isRolledOut(cluster),
    )
  },
)

/** Returns an app's pods that are Running and not terminating. */
const listRunningPods = (cluster: Cluster, app: string) =>
  cluster
    .pods({ namespace: 'shop', labelSelector: `app=${app}` })
    .filter((pod) => pod.phase === 'Running' && pod.statusText !== 'Terminating')

const getApiImages = (cluster: Cluster): ReadonlySet<string> =>
  new Set(listRunningPods(cluster, 'api').map(({ image }) => image))

const isAvailable = (cluster: Cluster): boolean =>
  DEPLOYMENTS.every((name) => cluster.deployment(name, { namespace: 'shop' }).available)

const isRolledOut = (cluster: Cluster): boolean => {
  const { rolledOut, image } = cluster.deployment('api', { namespace: 'shop' })
  return rolledOut && image === NEW_API_IMAGE
}
