/** Finds the containers that are told to listen where their probes and clients do not reach them. */

import type { ApiObject, core, Service } from '#protocol/objects'
import { listConfiguration, mentionsPort } from '#runtime/cluster-state/queries/configuration'
import { findDependencies } from '#runtime/cluster-state/queries/dependencies'
import { getId, getTemplatePod, listContainers, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { listWorkloadSettings } from '#runtime/cluster-state/queries/settings'
import { defineLintRule, type Problem } from '../rule.ts'
import { listStoredWorkloads, type ManifestView } from '../view.ts'
import { findLoopbackAdvertisement, listListeners, parseOwnAddress } from './listeners.ts'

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
function listListenSettings(view: ManifestView, workload: ApiObject) {
  const pod = getTemplatePod(workload)
  const services = (view.reader.list('services') as Service[]).filter((each) => selectsPod(each, pod))
  const targets = services.flatMap(({ spec }) => spec.ports ?? []).map(({ targetPort }) => targetPort)
  const usedPorts = [...listContainers(pod.spec).flatMap(listOwnPorts), ...targets]
  return listWorkloadSettings(view, workload).flatMap(({ container, settings = [] }) =>
    listListeners(container, settings).map((listener, _, listeners) => {
      const { kind, name, port, isLoopback } = listener
      const ownPorts = listOwnPorts(container)
      const others = listConfiguration(view, { object: workload }).filter((each) => each.name !== name)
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

function findUnusedPorts(all: readonly ListenSetting[]): Problem[] {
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
      object: getId(workload),
      detail: `${container.name} ${name}`,
      message: `the ${kind} ${name} of container ${container.name} has ${isHidden ? 'another port' : `the port ${port}`}, but its ports and probes name only ${[...new Set(ownPorts)].join(', ')}`,
      evidence: [`No Service forwards to the port in the ${kind} either`],
      assumption: `The application listens on the port in ${name}.`,
    }))
}

const describeLoopbackListener = ({ workload, container, kind, port }: ListenSetting): Problem => ({
  object: getId(workload),
  detail: `${container.name} loopback`,
  message: `a ${kind} binds port ${port} of container ${container.name} to loopback, where neither its probes nor other pods reach it`,
  evidence: ["The kubelet probes that port at the pod's IP address, and the pod has no sidecar that could forward"],
  assumption: `The application listens on the address in the ${kind}.`,
  fix: 'Listen on 0.0.0.0.',
})

/** A client of Kafka uses its configured address only to ask for the advertised one, to which it then connects. */
function findLoopbackBrokers(view: ManifestView, workloads: readonly ApiObject[]): Problem[] {
  return workloads.flatMap((workload) =>
    listWorkloadSettings(view, workload).flatMap(({ container, settings = [] }): Problem | [] => {
      const variable = findLoopbackAdvertisement(settings)
      const pod = getTemplatePod(workload)
      // A script may replace the variable, and a proxy may rewrite the broker's answer.
      if (variable === undefined || (container.command ?? container.args) || hasSidecar(pod.spec)) return []
      const client = workloads
        .filter((each) => each !== workload && !hasSidecar(getTemplatePod(each).spec))
        .find((object) => findDependencies(view, { object }).some(({ service }) => service && selectsPod(service, pod)))
      if (client === undefined || pod.spec.hostNetwork) return []
      return {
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

export const portVariable = defineLintRule({
  id: 'port-variable',
  summary:
    'A variable or flag, such as `PORT`, `HTTP_ADDR` or `--port`, has a port that no containerPort, probe or Service of the pod names. Or a probed port is bound to loopback, or Kafka advertises only loopback to other pods.',
  severity: 'warning',
  property: 'reachable',
  detect(view) {
    const workloads = listStoredWorkloads(view)
    const all = workloads.flatMap((each) => listListenSettings(view, each))
    return [
      ...findUnusedPorts(all),
      ...all.filter(({ isUnreachable }) => isUnreachable).map(describeLoopbackListener),
      ...findLoopbackBrokers(view, workloads),
    ]
  },
  fix: 'Use the same port in the variable or flag, the containerPort, the probes and the targetPort of the Service.',
})

const listImports = ({ envFrom = [] }: core.Container) =>
  envFrom.map(({ configMapRef, secretRef }) => (configMapRef ?? secretRef)?.name)
