import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { sampleRows } from '#test/support/soak'

const SHOP = 'docs/examples/shop'
const namespace = 'shop'
const CLAIM = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: carts, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }`
const CART_DISK = {
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'carts' } }],
  containers: [{ name: 'redis', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
}

test.each(sampleRows(['aws', 'gcp', 'azure'] as const, 1))(
  'the shop, with a load balancer and a disk, recovers from a zone outage on %s',
  (cloud) => {
    const cluster = createCluster({ cloud, zones: 3 })
    cluster.apply([...readdirSync(SHOP).map((file) => readFileSync(`${SHOP}/${file}`, 'utf8')), CLAIM].join('\n---\n'))
    cluster.kubectl.patch('service/web', { spec: { type: 'LoadBalancer' } }, { namespace })
    cluster.kubectl.patch('deployment/cart', { spec: { template: { spec: CART_DISK } } }, { namespace })
    cluster.waitForReady()
    const getIngress = () => cluster.get('services', 'web', { namespace })?.status?.loadBalancer?.ingress?.[0]
    const getCart = () =>
      cluster
        .get('pods', { namespace })
        .find(({ metadata }) => metadata.labels?.['app'] === 'cart' && !metadata.deletionTimestamp)
    const runInCart = (script: string) =>
      cluster.exec(`pod/${getCart()?.metadata.name}`, ['sh', '-c', script], { namespace })
    cluster.runUntil(() => getIngress() !== undefined)
    runInCart('echo socks > /data/cart')
    const traffic = cluster.traffic(`http://${getIngress()?.ip ?? getIngress()?.hostname}`, {
      from: 'outside',
      perSecond: 1,
    })
    cluster.run('10s')
    expect(traffic.outages).toEqual([])

    const { zone = '', name = '' } = cluster.cloud.instances.find(({ name }) => name === getCart()?.spec.nodeName) ?? {}
    const zoneFault = cluster.faults.inject({ kind: 'zone-outage', zone })
    cluster.run('70s')
    const { failed } = traffic
    expect(failed).toBeGreaterThan(0)
    expect(cluster.cloud.loadBalancers[0]?.nodes[name]).toBe('unhealthy')

    // The stateless pods move to other zones, but the cart has to wait for the zone of its disk.
    cluster.runUntil((c) => c.deployment('web', { namespace }).object?.status?.readyReplicas === 3, { within: '6m' })
    expect(getCart()?.status?.conditions?.[0]?.message).toContain("didn't match PersistentVolume's node affinity")

    zoneFault.stop()
    cluster.waitForReady()
    cluster.runUntil((c) => c.cloud.loadBalancers[0]?.nodes[name] === 'healthy')
    expect(runInCart('cat /data/cart').stdout).toBe('socks\n')
    expect(cluster.get('persistentvolumes')[0]?.spec?.csi).toBeDefined()
    expect(traffic.failed).toBe(failed)
    expect(cluster.assumptions.filter(({ feature }) => /load-balancer|volume/.test(feature))).toEqual([])
  },
)

test('powerOn does not boot an instance that is stopped or in a failed zone', () => {
  const cluster = createCluster({ cloud: 'aws', zones: 3 })
  const nodes = ['node-1', 'node-2', 'node-3']
  cluster.faults.inject({ kind: 'zone-outage', zone: 'eu-west-1a' })
  cluster.faults.inject({ kind: 'stop-instance', node: 'node-2' })
  cluster.faults.powerOff('node-3')
  cluster.run('1s')
  for (const node of nodes) cluster.faults.powerOn(node)
  expect(nodes.filter((node) => cluster.system.isUp(node))).toEqual(['node-3'])
})
