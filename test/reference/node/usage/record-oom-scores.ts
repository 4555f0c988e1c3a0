/**
 * Records `oom-scores.json` in the context that the argument names, in a namespace of its own. The node needs 16Gi to
 * allocate, which the pods only request.
 *
 * A runtime without the privilege to lower a score raises a negative one to its own.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'

const [context = ''] = process.argv.slice(2)
if (context === '') throw new Error('Name the context of a disposable cluster, because critical pods may evict others.')

const NAMESPACE = 'orrery-oom-scores'
const requesting = (memory: string) => ({ resources: { requests: { memory } } })
const sidecar = (memory: string) => ({ ...requesting(memory), restartPolicy: 'Always' })
const GUARANTEED = { resources: { limits: { cpu: '100m', memory: '1Gi' } } }

const SPECS: Record<string, { containers: object[]; initContainers?: object[]; [field: string]: unknown }> = {
  'best-effort': { containers: [{}], initContainers: [{ restartPolicy: 'Always' }] },
  guaranteed: { containers: [GUARANTEED] },
  'partly-guaranteed': { containers: [GUARANTEED, {}] },
  'only-cpu': { containers: [{ resources: { requests: { cpu: '10m' } } }] },
  'only-limit': { containers: [{ resources: { limits: { memory: '2Gi' } } }] },
  requests: { containers: ['1Mi', '48Mi', '49Mi', '500M', '15Gi'].map(requesting) },
  'node-critical': { containers: [requesting('1Gi')], priorityClassName: 'system-node-critical' },
  'cluster-critical': { containers: [requesting('1Gi')], priorityClassName: 'system-cluster-critical' },
  sidecars: {
    containers: ['2Gi', '1Gi'].map(requesting),
    initContainers: [requesting('100Mi'), sidecar('100Mi'), sidecar('3Gi')],
  },
  'pod-request': { ...requesting('3Gi'), containers: [requesting('1Gi'), {}] },
  'only-pod-request': { ...requesting('3Gi'), containers: [{}, {}] },
  'pod-request-init': { ...requesting('6Gi'), containers: [requesting('1Gi')], initContainers: [requesting('3Gi')] },
  'pod-request-sidecar': { ...requesting('6Gi'), containers: [requesting('2Gi')], initContainers: [sidecar('1Gi')] },
  'pod-limit': { resources: { limits: { memory: '4Gi' } }, containers: [{}, {}] },
}

const kubectl = (line: string, input = ''): string =>
  execFileSync('kubectl', ['--context', context, '-n', NAMESPACE, ...line.split(' ')], { input, encoding: 'utf8' })

function toContainer(name: string, fields: object, staysRunning: boolean) {
  const script = `cat /proc/1/oom_score_adj; exec sleep ${staysRunning ? 600 : 0}`
  return { name, image: 'busybox:1.36', command: ['sh', '-c', script], ...fields }
}

const [node] = JSON.parse(kubectl('get nodes -o json')).items
kubectl(`create namespace ${NAMESPACE}`)
try {
  kubectl('wait --for=create serviceaccount/default')
  const pods = Object.entries(SPECS).map(([name, fields]) => {
    const containers = fields.containers.map((each, i) => toContainer(`main-${i}`, each, true))
    const initContainers = (fields.initContainers ?? []).map((each, i) =>
      toContainer(`init-${i}`, each, 'restartPolicy' in each),
    )
    const spec = {
      ...fields,
      containers,
      initContainers,
      nodeName: node.metadata.name,
      terminationGracePeriodSeconds: 1,
    }
    const stored = JSON.parse(
      kubectl('create -o json -f -', JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })),
    )
    kubectl(`wait --for=condition=Ready --timeout=2m pod/${name}`)
    const addScore = ({ name: container, resources, restartPolicy }: Record<string, unknown>) => ({
      name: container,
      resources,
      restartPolicy,
      score: Number.parseInt(kubectl(`logs ${name} -c ${container}`), 10),
    })
    const recorded = {
      name,
      priorityClassName: stored.spec.priorityClassName,
      resources: stored.spec.resources,
      containers: stored.spec.containers.map(addScore),
      initContainers: stored.spec.initContainers?.map(addScore),
    }
    kubectl(`delete pod ${name}`)
    return recorded
  })
  const recording = { version: node.status.nodeInfo.kubeletVersion, nodeMemory: node.status.capacity.memory, pods }
  writeFileSync(new URL('oom-scores.json', import.meta.url), JSON.stringify(recording))
} finally {
  kubectl(`delete namespace ${NAMESPACE}`)
}
