/**
 * Rules for containers whose manifests disagree with themselves. Images do not run, so no experiment shows the harm, and
 * the findings are warnings.
 */

import { parseImageName } from '#api/meta/image-name'
import { listUsedVolumes } from '#api/storage/used-volumes'
import { findDatabaseImage } from '#machines/container/images/databases'
import { listProjections } from '#machines/node/kubelet/pod/references'
import type { ApiObject, core, StatefulSet } from '#protocol/objects'
import { listConfiguration, mentionsPort } from '#runtime/cluster-state/queries/configuration'
import { findDependencies } from '#runtime/cluster-state/queries/dependencies'
import { getId, getTemplatePod, listContainers, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { hasPodTemplate, listWorkloadSettings } from '#runtime/cluster-state/queries/settings'
import { isNamedAfter } from '#runtime/cluster-state/references/suppliers'
import type { Observation } from '../observation/observation.ts'
import { findLoopbackAdvertisement, listListeners, parseOwnAddress } from '../queries/listeners.ts'
import { type ClusterView, findStored } from '../queries/objects.ts'
import { isUsedBy } from '../queries/usage.ts'
import { type Detection, defineRule } from './rule.ts'

const listStoredWorkloads = ({ before: { cluster, objects } }: Observation): ApiObject[] =>
  objects.filter(hasPodTemplate).flatMap((object) => findStored(cluster, object) ?? [])

const LISTEN_ADDRESS = /^(0\.0\.0\.0|\[?::1?\]?|127\.0\.0\.1|localhost|\*|<status\.podIP>|)$/

function listOwnPorts({ ports = [], startupProbe, readinessProbe, livenessProbe }: core.Container): number[] {
  const probed = [startupProbe, readinessProbe, livenessProbe].map(
    (probe) => (probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port,
  )
  return [...ports.map(({ containerPort }) => containerPort), ...probed].filter((port) => typeof port === 'number')
}

/** Whether the kubelet probes the port at the pod's IP address. */
function isProbedAtPodIp({ ports = [], startupProbe, readinessProbe, livenessProbe }: core.Container, port: number) {
  const name = ports.find(({ containerPort }) => containerPort === port)?.name
  return [startupProbe, readinessProbe, livenessProbe].some((probe) => {
    const action = probe?.httpGet ?? probe?.tcpSocket
    if (action === undefined) return probe?.grpc?.port === port
    return !action.host && (action.port === port || action.port === name)
  })
}

const hasSidecar = ({ containers, initContainers = [] }: core.PodSpec): boolean =>
  containers.length > 1 || initContainers.some(({ restartPolicy }) => restartPolicy === 'Always')

/** Lists the settings that tell a container where to listen, and says whether anything in the manifests agrees. */
function listListenSettings(cluster: ClusterView, workload: ApiObject) {
  const pod = getTemplatePod(workload)
  const services = cluster
    .get('services', { namespace: pod.metadata.namespace })
    .filter((each) => selectsPod(each, pod))
  const targets = services.flatMap(({ spec }) => spec.ports ?? []).map(({ targetPort }) => targetPort)
  const usedPorts = [...listContainers(pod.spec).flatMap(listOwnPorts), ...targets]
  return listWorkloadSettings(cluster, workload).flatMap(({ container, settings = [] }) =>
    listListeners(container, settings).map((listener, _, listeners) => {
      const { kind, name, port, isLoopback } = listener
      const ownPorts = listOwnPorts(container)
      const others = listConfiguration(cluster, { object: workload }).filter((each) => each.name !== name)
      // A sidecar may forward to the port, and so may a proxy in the image if the port is on loopback.
      const isForwarded = isLoopback || (hasSidecar(pod.spec) && others.some(({ text }) => mentionsPort(text, port)))
      // A flag, a file or another variable may be what opens the declared port.
      const isOverridden = others
        .filter((each) => each.kind !== 'variable' || /^\d+$/.test(each.text))
        .some(({ text }) => ownPorts.some((each) => mentionsPort(text, each)))
      // A variable such as METRICS_ADDR explains only its own port.
      const opened = [...listeners, ...others.map(({ text }) => parseOwnAddress(text))]
      const isExplained = ownPorts.every((each) => opened.some((address) => address?.port === each))
      // Beside the name of a host, the port belongs to a peer or to the public address.
      const host = settings.find((each) => each.name !== name && each.name === name.replace(/PORTS?$/, 'HOST'))
      const isOfOtherHost = host !== undefined && !LISTEN_ADDRESS.test(host.value)
      const isUsed = usedPorts.includes(port)
      const isOwn = kind === 'flag' || container.env?.some((each) => each.name === name) === true
      const isSuspect = !isExplained && !isUsed && !isForwarded && !isOverridden && !isOfOtherHost
      const mayBeWidened =
        listeners.some((each) => each.kind === 'flag' && each.port === port && !each.isLoopback) ||
        (kind === 'variable' && isOverridden)
      const isUnreachable = isLoopback && !mayBeWidened && !hasSidecar(pod.spec) && isProbedAtPodIp(container, port)
      return { ...listener, workload, container, ownPorts, isUsed, isOwn, isSuspect, isUnreachable }
    }),
  )
}
type ListenSetting = ReturnType<typeof listListenSettings>[number]

function findUnusedPorts(all: readonly ListenSetting[]): Detection[] {
  // A ConfigMap that several containers import may have the variable for only one of them.
  const isForOther = ({ container, name, port, isOwn }: ListenSetting): boolean =>
    !isOwn &&
    all.some(
      (other) =>
        other.isUsed &&
        other.name === name &&
        other.port === port &&
        listImports(other.container).some((source) => listImports(container).includes(source)),
    )
  return all
    .filter((each) => each.isSuspect && !isForOther(each))
    .map(({ workload, container, kind, name, port, isHidden, ownPorts }) => ({
      property: 'reachable',
      object: getId(workload),
      detail: `${container.name} ${name}`,
      message: `the ${kind} ${name} of container ${container.name} has ${isHidden ? 'another port' : `the port ${port}`}, but its ports and probes name only ${[...new Set(ownPorts)].join(', ')}`,
      evidence: [`No Service forwards to the port in the ${kind} either`],
      assumption: `The application listens on the port in ${name}.`,
    }))
}

const describeLoopbackListener = ({ workload, container, kind, port }: ListenSetting): Detection => ({
  property: 'reachable',
  object: getId(workload),
  detail: `${container.name} loopback`,
  message: `a ${kind} binds port ${port} of container ${container.name} to loopback, where neither its probes nor other pods reach it`,
  evidence: ["The kubelet probes that port at the pod's IP address, and the pod has no sidecar that could forward"],
  assumption: `The application listens on the address in the ${kind}.`,
  fix: 'Listen on 0.0.0.0.',
})

/** A client of Kafka uses its configured address only to ask for the advertised one, to which it then connects. */
function findLoopbackBrokers(cluster: ClusterView, workloads: readonly ApiObject[]): Detection[] {
  return workloads.flatMap((workload) =>
    listWorkloadSettings(cluster, workload).flatMap(({ container, settings = [] }): Detection | [] => {
      const variable = findLoopbackAdvertisement(settings)
      const pod = getTemplatePod(workload)
      // A script may replace the variable, and a proxy may rewrite the broker's answer.
      if (variable === undefined || (container.command ?? container.args) || hasSidecar(pod.spec)) return []
      const client = workloads
        .filter((each) => each !== workload && !hasSidecar(getTemplatePod(each).spec))
        .find((object) =>
          findDependencies(cluster, { object }).some(({ service }) => service && selectsPod(service, pod)),
        )
      if (client === undefined || pod.spec.hostNetwork) return []
      return {
        property: 'reachable',
        object: getId(workload),
        detail: `${container.name} ${variable.name}`,
        message: `its variable ${variable.name} has only loopback addresses, so a client in another pod is sent to itself`,
        evidence: [`${getId(client)} names a Service of the broker`],
        assumption: 'The client connects to the address that the broker advertises.',
        fix: "Advertise the name of the broker's Service, or that of its pod under a headless Service.",
      }
    }),
  )
}

export const portVariable = defineRule({
  id: 'port-variable',
  summary:
    'A variable or flag, such as `PORT`, `HTTP_ADDR` or `--port`, has a port that no containerPort, probe or Service of the pod names. Or a probed port is bound to loopback, or Kafka advertises only loopback to other pods.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect(observation) {
    const { cluster } = observation.before
    const workloads = listStoredWorkloads(observation)
    const all = workloads.flatMap((each) => listListenSettings(cluster, each))
    return [
      ...findUnusedPorts(all),
      ...all.filter(({ isUnreachable }) => isUnreachable).map(describeLoopbackListener),
      ...findLoopbackBrokers(cluster, workloads),
    ]
  },
  fix: 'Use the same port in the variable or flag, the containerPort, the probes and the targetPort of the Service.',
})

const listImports = ({ envFrom = [] }: core.Container) =>
  envFrom.map(({ configMapRef, secretRef }) => (configMapRef ?? secretRef)?.name)

/** Returns the registry and the account of an image, or undefined for an official image of Docker Hub. */
function getImageOwner(image: string): string | undefined {
  const { registry, path } = parseImageName(image)
  if (registry === 'docker.io' && path.startsWith('library/')) return undefined
  return [registry, ...path.split('/').slice(0, -1)].join('/')
}

export const untaggedImage = defineRule({
  id: 'untagged-image',
  summary:
    "An image has no tag, although another image of the same registry and account is pinned. This happens when its name no longer matches an entry of a kustomization's `images`.",
  severity: 'warning',
  onlyInitialDeployment: true,
  detect(observation) {
    const uses = listStoredWorkloads(observation).flatMap((workload) =>
      listContainers(getTemplatePod(workload).spec).map(({ name, image = '' }) => ({ workload, name, image })),
    )
    const pinned = uses.filter(({ image }) => parseImageName(image).reference !== 'latest')
    return uses.flatMap(({ workload, image }): Detection | [] => {
      const owner = getImageOwner(image)
      if (owner === undefined || /[:@][^/]*$/.test(image)) return []
      const sibling = pinned.find((each) => getImageOwner(each.image) === owner)
      if (sibling === undefined) return []
      return {
        property: 'config-follows',
        object: getId(workload),
        detail: image,
        message: `its image ${image} has no tag, so the node pulls latest, although ${sibling.image} is pinned`,
        evidence: [`Container ${sibling.name} of ${getId(sibling.workload)} has the pinned image`],
      }
    })
  },
  fix: 'Give the image a tag. If a kustomization should set it, make the name match the entry of its `images`.',
})

/** Says what an unmounted volume leads to. Returns undefined if it may be harmless, as a chart's spare emptyDir is. */
function describeLostMount(volume: core.Volume, workload: ApiObject, observation: Observation): string | undefined {
  const { spec } = getTemplatePod(workload)
  if (volume.persistentVolumeClaim) {
    const database = spec.containers.find(({ image = '', volumeMounts = [] }) => {
      const isPersistent = (name: string) =>
        !spec.volumes?.some((each) => each.name === name && !each.persistentVolumeClaim && !each.hostPath)
      return (
        findDatabaseImage(image, () => volumeMounts.map(({ mountPath }) => mountPath)) !== undefined &&
        !volumeMounts.some(({ name }) => isPersistent(name))
      )
    })
    return database && `container ${database.name} loses its data with the pod`
  }
  const readOnly = listContainers(spec).find(({ securityContext }) => securityContext?.readOnlyRootFilesystem)
  if (volume.emptyDir) return readOnly && `container ${readOnly.name}, whose root is read-only, cannot write there`
  const pods = listStoredWorkloads(observation).map(getTemplatePod)
  const unread = observation.before.objects
    .filter(({ metadata }) => metadata.namespace === workload.metadata.namespace)
    .filter(({ kind, metadata }) =>
      listProjections(volume).some((each) => each.kind === kind.toLowerCase() && each.name === metadata.name),
    )
    .find((source) => !pods.some((pod) => isUsedBy(source, pod)))
  return unread && `nothing reads ${unread.kind} ${unread.metadata.name}`
}

const DATA_VOLUME = /data|storage/

/** Finds the claims that no workload names, although they are named after an emptyDir of this one. */
function findReplacedClaims(workload: ApiObject, observation: Observation): Detection[] {
  const { name, namespace } = workload.metadata
  const scratch = listUsedVolumes(getTemplatePod(workload).spec).filter(({ emptyDir }) => emptyDir)
  if (scratch.length === 0) return []
  const pods = listStoredWorkloads(observation).map(getTemplatePod)
  return observation.before.objects
    .filter(({ kind, metadata }) => kind === 'PersistentVolumeClaim' && metadata.namespace === namespace)
    .filter((claim) => !pods.some((pod) => isUsedBy(claim, pod)))
    .flatMap(({ metadata: { name: claim } }): Detection | [] => {
      const isOwn = isNamedAfter(claim, name)
      const volume = scratch.find(
        (each) =>
          claim === each.name || (isOwn && DATA_VOLUME.test(each.name)) || (isOwn && isNamedAfter(claim, each.name)),
      )
      if (volume === undefined) return []
      return {
        property: 'config-follows',
        object: getId(workload),
        detail: claim,
        message: `its volume ${volume.name} is an emptyDir, which is lost with the pod, while nothing mounts the claim ${claim}`,
        evidence: ['No pod template in your manifests names the claim'],
        assumption: 'The claim is meant for this volume.',
        fix: 'Replace the emptyDir with the claim, or remove the claim.',
      }
    })
}

export const unmountedVolume = defineRule({
  id: 'unmounted-volume',
  summary:
    'No container mounts a volume that seems to be needed: the claim of a well-known database, a claim that an emptyDir has replaced, a ConfigMap or Secret that nothing else reads, or an emptyDir beside a container with `readOnlyRootFilesystem`.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: (observation) =>
    listStoredWorkloads(observation).flatMap((workload) => {
      const { spec } = getTemplatePod(workload)
      const templates = workload.kind === 'StatefulSet' ? (workload as StatefulSet).spec.volumeClaimTemplates : []
      const claims = (templates ?? [])
        .map(({ metadata }) => metadata?.name ?? '')
        .filter((name) => !spec.volumes?.some((volume) => volume.name === name))
        .map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
      const volumes = [...(spec.volumes ?? []), ...claims]
      const used = listUsedVolumes({ ...spec, volumes })
      const unmounted = volumes
        .filter((volume) => !used.includes(volume))
        .flatMap((volume): Detection | [] => {
          const effect = describeLostMount(volume, workload, observation)
          if (effect === undefined) return []
          return {
            property: 'config-follows',
            object: getId(workload),
            detail: volume.name,
            message: `no container mounts its volume ${volume.name}, so ${effect}`,
            evidence: ['Kubernetes accepts a volume without a mount'],
            assumption: 'No injected container mounts the volume.',
          }
        })
      return [...unmounted, ...findReplacedClaims(workload, observation)]
    }),
  fix: 'Add the volume to the volumeMounts of the container that needs it, or remove the volume.',
})
