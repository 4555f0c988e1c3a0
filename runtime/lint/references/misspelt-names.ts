/**
 * Finds the names that refer to nothing, although the manifests have something that is evidently meant. The simulator
 * would otherwise assume that the real cluster has an object of that name, and the check would pass.
 */

import { INGRESS_CLASSES, recognizeIngressController } from '#machines/addons/ingress/controllers/recognition'
import { ROUTE_CONTROLLER_IDS } from '#machines/addons/ingress/controllers/route-controller'
import { GATEWAYS, matchesHostname, resolveParents } from '#machines/addons/ingress/gateways/gateway-api'
import { getClassName } from '#machines/addons/ingress/ingresses/ingress-route'
import { INGRESSES, type Ingress } from '#machines/addons/ingress/ingresses/routing'
import { type ApiObject, objectKey, type Pod, type Secret, type Service, type StatefulSet } from '#protocol/objects'
import { listConfiguration } from '#runtime/cluster-state/queries/configuration'
import { findServiceByHost } from '#runtime/cluster-state/queries/dependencies'
import { isEvidentTypo } from '#runtime/cluster-state/queries/misspelt-hosts'
import { getId, getTemplatePod, listContainers, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { hasPodTemplate } from '#runtime/cluster-state/queries/settings'
import { isUsedBy } from '#runtime/cluster-state/queries/usage'
import { defineLintRule, type Problem } from '../rule.ts'
import { listWorkingObjects, type ManifestView } from '../view.ts'
import { checkOptionalReferences } from './optional-references.ts'
import { checkMonitorPorts } from './service-monitors.ts'
import { isNamedAfter, listBindings } from './suppliers.ts'

interface NameTypo {
  /** The field or variable that has the name. */
  readonly field: string
  readonly actual: string
  /** What it probably should be. */
  readonly intended: string
  /** What the mistake leads to, as a sentence without its full stop. */
  readonly effect: string
  /** Replaces the advice to use the intended name. */
  readonly fix?: string
  /** As in `Problem`. */
  readonly target?: string
}

const listIn = <T extends ApiObject>({ reader }: ManifestView, resource: string, namespace: string | undefined): T[] =>
  (reader.list(resource) as T[]).filter(({ metadata }) => metadata.namespace === namespace)

/** A test may change a Service on purpose, so a name that has fitted any of its versions is no typo. */
const listServiceVersions = ({ history }: ManifestView, namespace: string | undefined): Service[] =>
  (history.listVersions('services') as Service[]).filter(({ metadata }) => metadata.namespace === namespace)

const wasUsed = ({ history }: ManifestView, object: ApiObject): boolean =>
  history.list('pods').some((pod) => isUsedBy(object, pod as Pod))

const listNames = (objects: readonly ApiObject[]): string[] => objects.map(({ metadata }) => metadata.name)

function findTypo(field: string, actual: string | undefined, known: readonly string[], effect: string): NameTypo[] {
  if (!actual || known.includes(actual)) return []
  const intended = known.find((each) => isEvidentTypo(actual, each))
  return intended === undefined ? [] : [{ field, actual, intended, effect }]
}

const getDomain = (host: string): string => host.split('.').slice(-2).join('.')

/** Finds a host without a certificate, while a related host of the certificate has no rule. */
function checkCertifiedHosts({ reader: { list }, history }: ManifestView, ingress: Ingress): NameTypo[] {
  const listHosts = ({ spec }: Ingress) => (spec?.rules ?? []).flatMap(({ host }) => host || [])
  const listCertified = ({ spec }: Ingress) => (spec?.tls ?? []).flatMap(({ hosts = [] }) => hosts)
  // Several Ingresses may share a certificate.
  const routed = history.listVersions(INGRESSES).flatMap(listHosts)
  const certified = list(INGRESSES).flatMap(listCertified)
  const own = listCertified(ingress)
  // The wildcard may be in the certificate or in the rule.
  const unrouted = own.filter(
    (each) => !routed.some((host) => matchesHostname(each, host) || matchesHostname(host, each)),
  )
  const isWhollyUnrouted = unrouted.length === own.length
  return listHosts(ingress)
    .filter((host) => !certified.some((pattern) => matchesHostname(pattern, host)))
    .flatMap((actual) => {
      const intended =
        unrouted.find((each) => isEvidentTypo(actual, each)) ??
        unrouted.find((each) => isWhollyUnrouted || getDomain(each) === getDomain(actual))
      if (intended === undefined) return []
      const effect = `Its tls names ${intended}, which has no rule, so ${actual} gets the controller's default certificate`
      return { field: 'host', actual, intended, effect, fix: 'Use the same host in the rule and under tls.' }
    })
}

function checkIngressClass({ reader: { list } }: ManifestView, ingress: Ingress): NameTypo[] {
  const isKnown = !recognizeIngressController(list, ingress).isUnknown
  const classes = [...listNames(list(INGRESS_CLASSES)), ...ROUTE_CONTROLLER_IDS]
  const typos = isKnown
    ? []
    : findTypo('class', getClassName(ingress), classes, 'No controller serves an unknown class')
  return typos.map((typo) => ({ ...typo, target: `IngressClass/${typo.actual}` }))
}

/** A Gateway of the same name in another namespace counts too, because `parentRefs` easily lacks the namespace. */
function checkGatewayNames({ reader: { list } }: ManifestView, route: ApiObject): NameTypo[] {
  return resolveParents(list, route).flatMap((parent) => {
    if (parent.status !== 'missing') return []
    const gateway = list(GATEWAYS).find(({ metadata }) => isEvidentTypo(String(parent.reference.name), metadata.name))
    const effect = 'A route without a Gateway gets no requests'
    const target = `Gateway/${parent.gateway}`
    return gateway ? { field: 'Gateway', actual: parent.gateway, intended: objectKey(gateway), effect, target } : []
  })
}

function checkServiceName(view: ManifestView, workload: ApiObject): NameTypo[] {
  const services = listIn<Service>(view, 'services', workload.metadata.namespace)
  const { serviceName: actual } = (workload as StatefulSet).spec
  if (workload.kind !== 'StatefulSet' || !actual || listNames(services).includes(actual)) return []
  const headless = services.find((each) => each.spec.clusterIP === 'None' && selectsPod(each, getTemplatePod(workload)))
  const effect = 'Without that Service, the pods have no DNS names of their own'
  return headless ? [{ field: 'serviceName', actual, intended: headless.metadata.name, effect }] : []
}

/**
 * Finds a variable such as `DB_PORT` with a port that the Service in `DB_HOST` lacks.
 *
 * @param pod A pod of the workload with only one of its containers, because a proxy has the same variables as its client.
 */
function listPortTypos(view: ManifestView, pod: Pod): NameTypo[] {
  const variables = listConfiguration(view, { object: pod }).filter(({ kind }) => kind === 'variable')
  return variables.flatMap(({ name, text: host }) => {
    // A plain `PORT` says where the container itself listens.
    if (!/.HOST$/.test(name)) return []
    const port = variables.find((each) => each.name === name.replace(/HOST$/, 'PORT') && /^\d+$/.test(each.text))
    const service = findServiceByHost(host, pod.metadata.namespace, view.reader.list('services') as Service[])
    // A server's own name and port say where it listens.
    if (port === undefined || !service?.spec.selector || selectsPod(service, pod)) return []
    // The clients of a headless Service connect to the ports of its pods.
    const pods =
      service.spec.clusterIP === 'None'
        ? listIn<Pod>(view, 'pods', service.metadata.namespace).filter((each) => selectsPod(service, each))
        : []
    const ofPods = pods.flatMap(({ spec }) => spec.containers).flatMap(({ ports = [] }) => ports)
    const known = [...(service.spec.ports ?? []).map((each) => each.port), ...ofPods.map((each) => each.containerPort)]
    const hadPort = listServiceVersions(view, service.metadata.namespace).some(
      ({ metadata, spec }) =>
        metadata.name === service.metadata.name && spec.ports?.some((each) => each.port === Number(port.text)),
    )
    if (known.length === 0 || known.includes(Number(port.text)) || hadPort) return []
    const effect = `${getId(service)}, which ${name} names, has no such port`
    return { field: `variable ${port.name}`, actual: port.text, intended: String(known[0]), effect }
  })
}

function checkPortVariables(view: ManifestView, workload: ApiObject): NameTypo[] {
  const pod = getTemplatePod(workload)
  return listContainers(pod.spec)
    .filter(({ env, envFrom }) => env ?? envFrom)
    .flatMap((only) => listPortTypos(view, { ...pod, spec: { ...pod.spec, initContainers: [], containers: [only] } }))
}

function checkPullSecrets(view: ManifestView, workload: ApiObject): NameTypo[] {
  return (getTemplatePod(workload).spec.imagePullSecrets ?? []).flatMap(({ name }) => {
    const secrets = listIn<Secret>(view, 'secrets', workload.metadata.namespace)
    const known = listNames(secrets.filter(({ type }) => type?.includes('docker')))
    return findTypo('imagePullSecret', name, known, 'A private image cannot be pulled')
  })
}

/** The rule `missing-topology` has the keys of the required terms. */
function checkPreferredTopologyKeys({ reader }: ManifestView, workload: ApiObject): NameTypo[] {
  const { podAntiAffinity } = getTemplatePod(workload).spec.affinity ?? {}
  const effect = 'The scheduler ignores a preference for a label that no node has'
  return (podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).flatMap(({ podAffinityTerm }) => {
    const nodeLabels = reader.list('nodes').flatMap(({ metadata }) => Object.keys(metadata.labels ?? {}))
    return findTypo('topologyKey', podAffinityTerm.topologyKey, nodeLabels, effect)
  })
}

/** Finds a Service that selects another workload, while the one of its own name has ports and no Service. */
function checkSwappedSelector(view: ManifestView, service: ApiObject): NameTypo[] {
  const { name, namespace } = service.metadata
  const workloads = ['deployments.apps', 'statefulsets.apps'].flatMap((resource) => listIn(view, resource, namespace))
  const selected = workloads.find((each) => selectsPod(service as Service, getTemplatePod(each)))
  const namesake = workloads.find(({ metadata }) => metadata.name === name)
  // A name such as `web-green` shows a deliberate switch.
  if (selected === undefined || namesake === undefined || selected.metadata.name.includes(name)) return []
  const pod = getTemplatePod(namesake)
  const isServed = listServiceVersions(view, namespace).some((each) => selectsPod(each, pod))
  if (isServed || !pod.spec.containers.some(({ ports }) => ports?.length)) return []
  const effect = `No Service selects ${getId(namesake)}`
  return [{ field: 'selected workload', actual: selected.metadata.name, intended: name, effect }]
}

/** Finds a workload that runs as `default`, while the ServiceAccount of its own name has a role and no pods. */
function checkForgottenAccount(view: ManifestView, workload: ApiObject): NameTypo[] {
  const all = view.objects
  const { name, namespace } = workload.metadata
  const getAccount = (each: ApiObject): string => getTemplatePod(each).spec.serviceAccountName || 'default'
  if (name === 'default' || getAccount(workload) !== 'default') return []
  const accountId = `ServiceAccount/${namespace}/${name}`
  const isUsed = all.some(
    (each) => hasPodTemplate(each) && each.metadata.namespace === namespace && getAccount(each) === name,
  )
  const account = all.find((each) => getId(each) === accountId)
  if (isUsed || account === undefined || wasUsed(view, account)) return []
  const isBound = listBindings(view.reader, namespace)
    .flatMap(({ subjects = [] }) => subjects)
    .some((each) => `${each.kind}/${each.namespace || namespace}/${each.name}` === accountId)
  const effect = `The pods lack the permissions of ${accountId}, which no workload uses`
  return isBound ? [{ field: 'serviceAccountName', actual: 'default', intended: name, effect }] : []
}

/** Finds a workload that mounts the claim of another, while nothing mounts the claim that is named after it. */
function checkBorrowedClaims(view: ManifestView, workload: ApiObject): NameTypo[] {
  const all = view.objects
  const { name, namespace } = workload.metadata
  const claims = all.filter(
    ({ kind, metadata }) => kind === 'PersistentVolumeClaim' && metadata.namespace === namespace,
  )
  const listUsers = (claim: ApiObject): string[] =>
    all.filter((each) => hasPodTemplate(each) && isUsedBy(claim, getTemplatePod(each))).map(getId)
  const own = claims.find((each) => isNamedAfter(each.metadata.name, name) && listUsers(each).length === 0)
  if (own === undefined || wasUsed(view, own)) return []
  return claims
    .filter((claim) => isUsedBy(claim, getTemplatePod(workload)) && !isNamedAfter(claim.metadata.name, name))
    .flatMap((claim) => {
      const other = listUsers(claim).find((id) => id !== getId(workload))
      const effect = `${other} mounts the same claim, and nothing mounts ${own.metadata.name}`
      return other ? { field: 'claimName', actual: claim.metadata.name, intended: own.metadata.name, effect } : []
    })
}

type NameCheck = (view: ManifestView, object: ApiObject) => NameTypo[]

const WORKLOAD_CHECKS = [
  checkPullSecrets,
  checkPreferredTopologyKeys,
  checkServiceName,
  checkPortVariables,
  checkOptionalReferences,
  checkForgottenAccount,
  checkBorrowedClaims,
]

function selectChecks(object: ApiObject): readonly NameCheck[] {
  const [group] = object.apiVersion.split('/')
  if (object.kind === 'Ingress' && group === 'networking.k8s.io') return [checkCertifiedHosts, checkIngressClass]
  if (object.kind === 'HTTPRoute') return [checkGatewayNames]
  if (object.kind === 'Service' && group === 'v1') return [checkSwappedSelector]
  if (object.kind === 'ServiceMonitor') return [checkMonitorPorts]
  return hasPodTemplate(object) ? WORKLOAD_CHECKS : []
}

const toProblem = (object: ApiObject, { field, actual, intended, effect, fix, target }: NameTypo): Problem => ({
  object: getId(object),
  detail: `${field} ${actual}`,
  message: `its ${field} is ${actual}, but ${intended} seems to be meant`,
  evidence: [effect],
  assumption: 'The difference is a mistake, and nothing outside your manifests makes up for it.',
  fix: fix ?? `Change the ${field} to ${intended}.`,
  target,
})

export const misspeltName = defineLintRule({
  id: 'misspelt-name',
  summary:
    "A name refers to nothing, although your manifests have something that is evidently meant. This covers a StatefulSet's `serviceName`, an `imagePullSecret`, an optional ConfigMap, Secret or key, a ServiceAccount with a role binding that the workload of the same name does not use, a `topologyKey`, the class, host or Gateway of a route, a claim of another workload, the port of a ServiceMonitor, a `_PORT` variable beside a `_HOST` variable, and a Service that selects another workload than its namesake.",
  severity: 'warning',
  warning: 'broken-reference',
  detect: (view) =>
    listWorkingObjects(view).flatMap((object) =>
      selectChecks(object)
        .flatMap((check) => check(view, object))
        .map((typo) => toProblem(object, typo)),
    ),
  fix: 'Correct the name.',
})
