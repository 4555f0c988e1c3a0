/** What the container runtime promises about images, and about a container whose kubelet or runtime is down. */
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'container-runtime',
  description: 'A pull answers with the state of a second pod. During an outage, the registry is down.',
  initial: 'serving',
  states: {
    serving: {
      on: {
        pullNewImage: { meta: { answer: 'Running' } },
        pullMissingImage: { meta: { answer: 'ErrImagePull' } },
        pullPrivateImage: { meta: { answer: 'ErrImagePull' } },
        pullPrivateImageWithSecret: { meta: { answer: 'Running' } },
        pullAlways: { meta: { answer: 'Running' } },
        useCachedInOutage: { meta: { answer: 'Running' } },
        pullAlwaysInOutage: { meta: { answer: 'ErrImagePull' } },
        stopKubelet: 'servingWithoutKubelet',
        stopRuntime: 'servingWithoutRuntime',
        reboot: 'restartedInNewSandbox',
      },
    },
    servingWithoutKubelet: { on: { start: 'serving', killContainer: 'waitingForKubelet' } },
    servingWithoutRuntime: {
      on: { start: 'sameContainer', killContainer: 'waitingForRuntime', exitWith0: 'exitedUnseen' },
    },
    exitedUnseen: { on: { start: 'restartedWithCode0' } },
    restartedWithCode0: { on: { killContainer: 'restartedWithLatestCode' } },
    restartedWithLatestCode: {},
    sameContainer: {
      on: { useCachedInOutage: { meta: { answer: 'Running' } }, killContainer: 'restartedWithExitCode' },
    },
    waitingForKubelet: { on: { start: 'restartedWithExitCode' } },
    waitingForRuntime: { on: { start: 'restartedWithExitCode' } },
    restartedWithExitCode: {},
    restartedInNewSandbox: { on: { useCachedInOutage: { meta: { answer: 'Running' } } } },
  },
})

/** The cluster, and the address and container that the pod `web` had at first. */
interface System {
  cluster: Cluster
  ip: string | undefined
  containerId: string | undefined
}

const readIp = (c: Cluster) => c.pod('web').object?.status?.podIP
const readStatus = (c: Cluster, pod = 'web') => c.pod(pod).object?.status?.containerStatuses?.[0]
const isServing = ({ cluster, ip }: System) => cluster.request(`http://${ip}`).status === 200
/** `kubectl exec` needs both the kubelet and the runtime. */
const canExec = ({ cluster }: System) => cluster.kubectl.attempt('exec web -- true').exitCode === 0
const isSameContainer = ({ cluster, containerId }: System) =>
  cluster.pod('web').ready && readStatus(cluster)?.containerID === containerId
const hasRestarted = ({ cluster }: System, exitCode: number, restarts = 1) =>
  cluster.pod('web').ready &&
  cluster.pod('web').restarts === restarts &&
  readStatus(cluster)?.lastState?.terminated?.exitCode === exitCode

/** Starts a pod, and returns `Running` or the reason for which its container cannot start. */
function pull({ cluster }: System, container: object, imagePullSecrets: object[] = []): string | undefined {
  const spec = { containers: [{ name: 'main', ...container }], imagePullSecrets }
  cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'second' }, spec })
  const readState = () => readStatus(cluster, 'second')?.state
  cluster.runUntil(() => readState() !== undefined && readState()?.waiting?.reason !== 'ContainerCreating')
  const answer = readState()?.waiting?.reason ?? cluster.pod('second').phase
  // The kubelet retries a failed pull after 10 and then 20 seconds, and each retry must fail too.
  if (answer !== 'Running') cluster.run('1m')
  const isLate = answer !== 'Running' && cluster.pod('second').phase !== 'Pending'
  cluster.kubectl('delete pod second')
  return isLate ? 'Running after a retry' : answer
}

/** Starts a pod with the image of `web` while the registry is down. */
function pullInOutage(s: System, imagePullPolicy: string): string | undefined {
  const outage = s.cluster.faults.inject({ kind: 'fail-image-pull' })
  const answer = pull(s, { image: 'example.com/web:1', imagePullPolicy })
  outage.stop()
  return answer
}

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, System> => ({
  machine,
  setup() {
    const images = [
      { image: 'example.com/missing', pull: 'missing' as const },
      { image: 'example.com/private', pull: 'private' as const },
    ]
    const cluster = createCluster({ nodes: 1, images, ...clusterOptions })
    cluster.kubectl(
      'create secret docker-registry login --docker-server=example.com --docker-username=me --docker-password=x',
    )
    cluster.kubectl('run web --image=example.com/web:1 --port=80')
    cluster.runUntil(() => cluster.pod('web').ready)
    return { cluster, ip: readIp(cluster), containerId: readStatus(cluster)?.containerID }
  },
  events: {
    pullNewImage: (s) => pull(s, { image: 'example.com/new:1' }),
    pullMissingImage: (s) => pull(s, { image: 'example.com/missing:1' }),
    pullPrivateImage: (s) => pull(s, { image: 'example.com/private:1' }),
    pullPrivateImageWithSecret: (s) => pull(s, { image: 'example.com/private:2' }, [{ name: 'login' }]),
    pullAlways: (s) => pull(s, { image: 'example.com/web:1', imagePullPolicy: 'Always' }),
    pullAlwaysInOutage: (s) => pullInOutage(s, 'Always'),
    useCachedInOutage: (s) => pullInOutage(s, 'IfNotPresent'),
    stopKubelet: ({ cluster }) => cluster.faults.stop('kubelet/node-1'),
    stopRuntime: ({ cluster }) => cluster.faults.stop(`${clusterOptions.runtime ?? 'containerd'}/node-1`),
    start: ({ cluster }) => cluster.faults.list().forEach((fault) => fault.stop()),
    killContainer: ({ cluster }) => cluster.faults.inject({ kind: 'crash', pods: 'pod/web', exitCode: 42 }),
    exitWith0: ({ cluster }) => cluster.faults.inject({ kind: 'crash', pods: 'pod/web', exitCode: 0 }),
    reboot: ({ cluster }) => cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '1s' }),
  },
  states: {
    serving: (s) => isServing(s) && canExec(s) && isSameContainer(s),
    servingWithoutKubelet: (s) => isServing(s) && !canExec(s),
    servingWithoutRuntime: (s) => isServing(s) && !canExec(s),
    sameContainer: (s) => isServing(s) && canExec(s) && isSameContainer(s),
    waitingForKubelet: (s) => !isServing(s),
    waitingForRuntime: (s) => !isServing(s),
    exitedUnseen: (s) => !isServing(s),
    restartedWithCode0: (s) => hasRestarted(s, 0) && isServing(s),
    restartedWithLatestCode: (s) => hasRestarted(s, 42, 2) && isServing(s),
    restartedWithExitCode: (s) => hasRestarted(s, 42) && isServing(s),
    restartedInNewSandbox: (s) => hasRestarted(s, 255) && readIp(s.cluster) !== s.ip && !isServing(s),
  },
  within: '30s',
  stableFor: '5s',
  lookAhead: 0,
})

export default createModel()
