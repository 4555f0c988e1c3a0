/** What is known about the programs in a workload's containers, and which results rest on a guess about them. */
import { getBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import { parseImageName } from '#api/meta/image-name'
import type { Cluster } from '#cluster/cluster'
import type { Workload } from '#cluster/queries/workloads'
import { describePortGuess } from '#node/workload/assumptions'
import { resolveUserProfile } from '#node/workload/behaviour'
import { findBuiltInImageBehaviour, startsBuiltInServer } from '#node/workload/images'
import type { ApiObject, core, Pod, Service } from '#protocol/objects'
import type { FindingCause } from './causes.ts'
import { listConfiguration, listPortMentions } from './dependencies.ts'
import { getArguments, getTemplatePod } from './objects.ts'
import type { Violation } from './types.ts'

/** The features of the assumptions that are made about a program which is not simulated. */
export const PROGRAM_GUESSES = ['unknown-image', 'unknown-program']

/** The fields of a container's profile that the user has set. */
export function getUserProfile({ options }: Cluster, { metadata }: Pod, container: core.Container) {
  const { name, image = '' } = container
  const { registry, path } = parseImageName(image)
  const reference = `${registry}/${path}${/[:@][^/]*$/.exec(image)?.[0] ?? ':latest'}`
  const annotation = getBehaviourAnnotation(metadata.annotations, name)
  return resolveUserProfile(options.images, reference, getArguments(container).join(' '), annotation)
}

/** Whether no profile and no simulated script decides this aspect of the container. Default: of any container. */
export function isGuessed(
  cluster: Cluster,
  object: ApiObject,
  field: 'readyAfterMs' | 'serves',
  only?: core.Container,
): boolean {
  const pod = getTemplatePod(object)
  return (only ? [only] : pod.spec.containers).some((container) => {
    const builtIn = findBuiltInImageBehaviour(container.image ?? '') ?? {}
    const isBuiltIn =
      builtIn.toolsOnly || (builtIn[field] !== undefined && startsBuiltInServer(getArguments(container)))
    return !isBuiltIn && getUserProfile(cluster, pod, container)[field] === undefined
  })
}

function mayPatchPods({ kubectl }: Cluster, { metadata: { namespace }, spec }: Pod): boolean {
  const user = `system:serviceaccount:${namespace}:${spec.serviceAccountName ?? 'default'}`
  const groups = ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
  return ['patch', 'update'].some((verb) => {
    const body = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: { user, groups, resourceAttributes: { namespace, verb, resource: 'pods' } },
    }
    const { object } = kubectl.request({ verb: 'create', resource: 'subjectaccessreviews.authorization.k8s.io', body })
    return (object as { readonly status?: { readonly allowed?: boolean } }).status?.allowed
  })
}

/** A Service that selects no pod may be waiting for a label that a program, such as an elected leader, sets itself. */
export function findLabelAssumption(
  cluster: Cluster,
  { metadata, spec: { selector = {} } }: Service,
  workloads: readonly Workload[],
): Pick<Violation, 'assumption' | 'fix'> | undefined {
  for (const { id, object } of workloads) {
    const pod = getTemplatePod(object)
    const { labels = {}, namespace } = pod.metadata
    const missing = Object.entries(selector).filter(([key, value]) => labels[key] !== value)
    const lacksOnlyKeys = missing.length < Object.keys(selector).length && missing.every(([key]) => !(key in labels))
    const isSettled = pod.spec.containers.some((container) => getUserProfile(cluster, pod, container).labels)
    if (namespace !== metadata.namespace || !lacksOnlyKeys || isSettled || !mayPatchPods(cluster, pod)) continue
    const wanted = missing.map((label) => label.join('=')).join(' ')
    return {
      assumption: `The program of ${id} does not label its own pod, although it may patch pods.`,
      fix: `If the program sets the label, say so in its profile (labels: ${wanted}). Otherwise correct the selector.`,
    }
  }
  return undefined
}

/** The causes that follow from what a program does, and not from the manifests alone. */
const PROGRAM_CAUSES: readonly FindingCause[] = [
  'crash',
  'init-container',
  'liveness-probe',
  'ordered-start',
  'port-not-served',
  'readiness-probe',
  'restarts',
  'unfinished',
]
/** An unknown image is assumed to work, which explains no failure. These can take a script down the wrong branch. */
const SCRIPT_GAPS = ['unknown-program', 'network-client', 'shell-syntax']

interface DeployedWorkloads {
  readonly cluster: Cluster
  readonly workloads: readonly Workload[]
}

function findProgramAssumption({ cluster, workloads }: DeployedWorkloads, violation: Violation): string | undefined {
  const workload = workloads.find(({ id }) => id === (violation.workload ?? violation.object))
  if (workload === undefined || !PROGRAM_CAUSES.includes(violation.cause)) return undefined
  const own = cluster.assumptions.filter(({ object }) => object === workload.id)
  // The configuration may move a well-known server to a port that its built-in profile lacks.
  const mentions = listConfiguration(cluster, workload).flatMap(({ text }) => listPortMentions(text))
  const closed = mentions.map(({ port }) => describePortGuess(port, 'closed'))
  const port = own.find(({ feature, detail = '' }) => feature === 'undeclared-port' && closed.includes(detail))
  if (port !== undefined) return `The program listens only on its usual and declared ports: ${port.detail}.`
  return violation.cause === 'port-not-served'
    ? undefined
    : own.find(({ feature }) => SCRIPT_GAPS.includes(feature))?.assumed
}

/** An error never rests on a guess: with an assumption, or with a program that was guessed, it is a warning. */
export function limitSeverity(deployed: DeployedWorkloads, violation: Violation): Violation {
  if (violation.severity === 'warning') return violation
  const assumption = violation.assumption ?? findProgramAssumption(deployed, violation)
  return assumption === undefined ? violation : { ...violation, severity: 'warning', assumption }
}
