/**
 * What the cloud controller manager promises about a Service of the type LoadBalancer, and about the Node of an
 * instance that is stopped or deleted.
 */
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'cloud-controller-manager',
  description: "During an outage, every call to the cloud's API fails.",
  initial: 'noService',
  states: {
    noService: {
      on: { create: 'provisioned', createInOutage: 'addressPending', createWithOtherClass: 'noLoadBalancer' },
    },
    addressPending: { on: { endOutage: 'provisioned' } },
    provisioned: {
      on: {
        changePort: { target: 'provisioned', meta: { answer: 'new port serves' } },
        changeToClusterIP: 'noLoadBalancer',
        deleteInOutage: 'heldByFinalizer',
        excludeNode: 'nodeNotATarget',
        stopInstance: 'nodeTaintedShutdown',
        deleteInstance: 'nodeDeleted',
      },
    },
    noLoadBalancer: {},
    heldByFinalizer: { on: { endOutage: 'noService' } },
    nodeNotATarget: { on: { includeNode: 'provisioned' } },
    nodeTaintedShutdown: { on: { startInstance: 'provisioned', deleteInstanceInOutage: 'nodeKept' } },
    nodeKept: { on: { endOutage: 'nodeDeleted' } },
    nodeDeleted: {},
  },
})

const EXCLUDE = 'node.kubernetes.io/exclude-from-external-load-balancers'
const SHUTDOWN = 'node.cloudprovider.kubernetes.io/shutdown'

const readService = (c: Cluster) => c.get('services', 'web')
const readAddress = (c: Cluster) => readService(c)?.status?.loadBalancer?.ingress?.[0]?.ip
const readPort = (c: Cluster) => readService(c)?.spec?.ports?.[0]?.port ?? 0
const hasFinalizer = (c: Cluster) => readService(c)?.metadata.finalizers?.length === 1
const listTaints = (c: Cluster) => c.node('node-2').object?.spec?.taints?.map(({ key }) => key) ?? []
const hasNoLoadBalancer = (c: Cluster) => c.cloud.loadBalancers.length === 0 && readAddress(c) === undefined
const hasTargets = (c: Cluster, ...nodes: string[]) =>
  Object.keys(c.cloud.loadBalancers[0]?.nodes ?? {}).join() === nodes.join()
const isServing = (c: Cluster) =>
  readAddress(c) !== undefined &&
  c.request(`http://${readAddress(c)}:${readPort(c)}`, { from: 'outside' }).status === 200

function create(c: Cluster, fields = {}) {
  const spec = { type: 'LoadBalancer', selector: { run: 'web' }, ports: [{ port: 80, targetPort: 80 }], ...fields }
  c.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec })
}
function changePort(c: Cluster): string {
  const ports = [{ port: readPort(c) + 1, targetPort: 80 }]
  c.kubectl.patch('service/web', { spec: { ports } }, { type: 'merge' })
  c.run('1m')
  return isServing(c) ? 'new port serves' : 'new port fails'
}
const deleteInstance = (c: Cluster) => c.faults.inject({ kind: 'delete-instance', node: 'node-2' })
const endFaults = (c: Cluster) => c.faults.list().forEach((fault) => fault.stop())
const inOutage = (action: (c: Cluster) => unknown) => (c: Cluster) => {
  c.faults.inject({ kind: 'fail-cloud-api' })
  action(c)
  // The outage outlasts the first retries.
  c.run('1m')
}

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const c = createCluster({ cloud: 'azure', nodes: 2, ...clusterOptions })
    c.kubectl(`run web --image=nginx --overrides='{"spec":{"nodeName":"node-1"}}'`)
    return c
  },
  events: {
    create: (c) => create(c),
    createInOutage: inOutage(create),
    createWithOtherClass: (c) => create(c, { loadBalancerClass: 'example.com/other' }),
    changePort,
    changeToClusterIP: (c) => c.kubectl.patch('service/web', { spec: { type: 'ClusterIP' } }),
    deleteInOutage: inOutage((c) => c.kubectl('delete service web --wait=false')),
    excludeNode: (c) => c.kubectl(`label node node-2 ${EXCLUDE}=true`),
    includeNode: (c) => c.kubectl(`label node node-2 ${EXCLUDE}-`),
    stopInstance(c) {
      c.faults.inject({ kind: 'stop-instance', node: 'node-2' })
      c.runUntil(() => listTaints(c).includes(SHUTDOWN), { within: '90s' })
      // Only a change makes the controller choose the targets again, now that one of them is not ready.
      changePort(c)
    },
    startInstance: endFaults,
    deleteInstance,
    deleteInstanceInOutage: inOutage(deleteInstance),
    endOutage: endFaults,
  },
  states: {
    noService: (c) => !c.exists('services', 'web') && hasNoLoadBalancer(c),
    addressPending: (c) => hasFinalizer(c) && hasNoLoadBalancer(c),
    provisioned: (c) =>
      hasFinalizer(c) && hasTargets(c, 'node-1', 'node-2') && listTaints(c).length === 0 && isServing(c),
    noLoadBalancer: (c) => c.exists('services', 'web') && !hasFinalizer(c) && hasNoLoadBalancer(c),
    heldByFinalizer: (c) =>
      readService(c)?.metadata.deletionTimestamp !== undefined && c.cloud.loadBalancers.length === 1,
    nodeNotATarget: (c) => hasTargets(c, 'node-1'),
    // The load balancer's own health check keeps requests away from a node that is not ready.
    nodeTaintedShutdown: (c) => listTaints(c).includes(SHUTDOWN) && hasTargets(c, 'node-1', 'node-2'),
    nodeKept: (c) => c.exists('nodes', 'node-2') && !c.cloud.instances.some(({ name }) => name === 'node-2'),
    nodeDeleted: (c) => !c.exists('nodes', 'node-2') && hasTargets(c, 'node-1'),
  },
  within: '90s',
  stableFor: '12s',
  lookAhead: 0,
})

export default createModel()
