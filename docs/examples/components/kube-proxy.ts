/**
 * What kube-proxy promises, in each `proxyMode`. An answer names the pods that serve a series of new connections.
 * A pod that "fails" only fails its readiness probe, and would still answer.
 */
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'kube-proxy',
  description: 'The pod blue is on the node that receives the requests, and green is on another.',
  initial: 'bothReady',
  states: {
    bothReady: {
      on: {
        request: { meta: { answer: 'blue, green' } },
        failBlue: 'blueUnready',
        deleteBlue: 'blueTerminating',
        setInternalLocal: 'internalPolicyLocal',
        setExternalLocal: 'externalPolicyLocal',
      },
    },
    blueUnready: { on: { request: { meta: { answer: 'green' } }, repairBlue: 'bothReady' } },
    blueTerminating: { on: { request: { meta: { answer: 'green' } }, failGreen: 'onlyTerminatingLeft' } },
    onlyTerminatingLeft: { on: { request: { meta: { answer: 'blue' } }, failBlue: 'noneServing' } },
    noneServing: { on: { request: { meta: { answer: 'refused' } }, requestNodePort: { meta: { answer: 'refused' } } } },
    internalPolicyLocal: {
      on: {
        request: { meta: { answer: 'blue' } },
        requestNodePort: { meta: { answer: 'blue, green' } },
        failBlue: 'localRequestsFail',
      },
    },
    localRequestsFail: { on: { requestNodePort: { meta: { answer: 'green' } }, repairBlue: 'internalPolicyLocal' } },
    externalPolicyLocal: {
      on: {
        request: { meta: { answer: 'blue, green' } },
        requestNodePort: { meta: { answer: 'blue' } },
        healthCheck: { meta: { answer: 200 } },
        deleteBlue: 'localTerminating',
        failBlue: 'noneServingLocally',
      },
    },
    localTerminating: {
      on: {
        requestNodePort: { meta: { answer: 'blue' } },
        healthCheck: { meta: { answer: 503 } },
        failBlue: 'noneServingLocally',
      },
    },
    noneServingLocally: {
      on: { requestNodePort: { meta: { answer: 'timeout' } }, healthCheck: { meta: { answer: 503 } } },
    },
  },
})

const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: 80, nodePort: 30080 }] },
}
/** A deleted pod goes on serving for the ten minutes of its preStop hook. */
const createPod = (name: string, nodeName: string) => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: web } }
spec:
  nodeName: ${nodeName}
  terminationGracePeriodSeconds: 600
  containers:
    - name: web
      image: nginx
      readinessProbe: { exec: { command: [test, '!', -f, /tmp/unready] }, periodSeconds: 1, failureThreshold: 1 }
      lifecycle: { preStop: { sleep: { seconds: 600 } } }`

/** Returns the pods that answer twelve requests, or the error of the first request that fails. */
function send(c: Cluster, url: string, from: 'node/node-1' | 'outside'): string {
  const pods = new Set<string | undefined>()
  for (let count = 0; count < 12; count++) {
    // A refusal takes one second, as on Linux.
    const { pod, failure } = c.request(url, { from, timeout: '2s' })
    if (failure !== undefined) return failure.error
    pods.add(pod?.replace('default/', ''))
  }
  return [...pods].sort().join(', ')
}
const request = (c: Cluster) => send(c, `http://${c.get('services', 'web')?.spec?.clusterIP}`, 'node/node-1')
const requestNodePort = (c: Cluster) => send(c, 'http://node-1:30080', 'outside')
const isServedBy = (c: Cluster, pods: string) => request(c) === pods && requestNodePort(c) === pods
function healthCheck(c: Cluster) {
  const port = c.get('services', 'web')?.spec?.healthCheckNodePort
  return c.request(`http://node-1:${port}`, { from: 'outside' }).status
}

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const c = createCluster({ nodes: 2, ...clusterOptions })
    c.apply(createPod('blue', 'node-1'))
    c.apply(createPod('green', 'node-2'))
    c.apply(SERVICE)
    c.runUntil(() => c.workloads().ready)
    return c
  },
  events: {
    request,
    requestNodePort,
    healthCheck,
    failBlue: (c) => c.kubectl('exec blue -- touch /tmp/unready'),
    failGreen: (c) => c.kubectl('exec green -- touch /tmp/unready'),
    repairBlue: (c) => c.kubectl('exec blue -- rm /tmp/unready'),
    deleteBlue: (c) => c.kubectl('delete pod blue --wait=false'),
    setInternalLocal: (c) => c.kubectl.patch('service/web', { spec: { internalTrafficPolicy: 'Local' } }),
    setExternalLocal: (c) => c.kubectl.patch('service/web', { spec: { externalTrafficPolicy: 'Local' } }),
  },
  states: {
    bothReady: (c) => isServedBy(c, 'blue, green'),
    blueUnready: (c) => isServedBy(c, 'green'),
    blueTerminating: (c) => isServedBy(c, 'green'),
    onlyTerminatingLeft: (c) => isServedBy(c, 'blue'),
    noneServing: (c) => request(c) === 'refused',
    internalPolicyLocal: (c) => request(c) === 'blue',
    // IPVS refuses the connection, and the other modes drop its packets.
    localRequestsFail: (c) => request(c) === (clusterOptions.proxyMode === 'ipvs' ? 'refused' : 'timeout'),
    externalPolicyLocal: (c) => requestNodePort(c) === 'blue',
    localTerminating: (c) => healthCheck(c) === 503,
    noneServingLocally: (c) => requestNodePort(c) === 'timeout' && request(c) === 'green',
  },
  within: '10s',
  stableFor: 0,
  lookAhead: 0,
})

export default createModel()
