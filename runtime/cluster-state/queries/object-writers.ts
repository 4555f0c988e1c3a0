/**
 * Decides whether a container whose code is not simulated may have written a Secret or ConfigMap that its Helm release
 * lacks. For example, a chart's hook runs a certificate generator, and a Deployment mounts the resulting Secret. The
 * simulator does not run that image, so the Secret would never appear.
 *
 * The functions here each weigh one piece of evidence: which workloads can start without the object, whether RBAC lets
 * them create it, whether their settings name it, and whether unknown code has run in them.
 */
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { SimulationGapId } from '#api/assumptions/features'
import { inferWorkload } from '#api/assumptions/origin'
import { type ContainerProgram, createContainerFileSystem, resolveContainerProgram } from '#machines/container/program'
import { isRunningUnsimulatedProgram, isShortLivedProgram } from '#machines/container/shell/unknown'
import { ruleAllows } from '#machines/control-plane/kube-apiserver/rbac/rules'
import { buildContainerInput } from '#machines/node/container-runtime/containerd/containers'
import { type ContainerdContext, getContainerAddress } from '#machines/node/container-runtime/containerd/context'
import { isHook, toOrdinaryManifest } from '#manifests/hooks'
import { findMissingObjects, findPodSpec, listEntries, listMounts, listPodReferences } from '#manifests/placeholders'
import { getRuntimeAddress } from '#protocol/container-runtimes'
import type { ContainerManifestSource } from '#protocol/cri'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, Pod, rbac } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { readContext } from './actor-context.ts'
import { type GivenName, listGivenNames } from './given-names.ts'
import { hasPodTemplate } from './settings.ts'

/** A workload that has a container that can start without the missing object. */
export interface PossibleWriter {
  /** `Kind/namespace/name`, or its beginning if the name is generated. */
  readonly id: string
  readonly hasGeneratedName: boolean
  readonly namespace: string
  readonly serviceAccount: string
  readonly isHook: boolean
}

export interface ExpectedWrite {
  readonly placeholder: ManifestObject
  readonly writers: readonly PossibleWriter[]
}

/** Lists the Secrets and ConfigMaps that the manifests need and lack, if one of their workloads can start regardless. */
export function listExpectedWrites(manifests: readonly ManifestObject[]): ExpectedWrite[] {
  const workloads = manifests.filter(({ object }) => hasPodTemplate(object))
  // `findMissingObjects` would skip what the hooks of tests and upgrades need.
  const hooks = workloads.filter(isHook).map(toOrdinaryManifest)
  return findMissingObjects([...manifests, ...hooks]).flatMap(({ placeholder }) => {
    if (!['secrets', 'configmaps'].includes(placeholder.resource)) return []
    const writers = workloads.filter(({ object }) => canStartWithout(object, placeholder.object)).map(toWriter)
    return writers.length === 0 ? [] : { placeholder, writers }
  })
}

/** A missing volume holds up the whole pod, and a missing variable only its container. */
function canStartWithout(workload: ApiObject, { kind, metadata }: ApiObject): boolean {
  if (workload.metadata.namespace !== metadata.namespace) return true
  const spec = findPodSpec(workload)
  const containers = [...listEntries(spec?.initContainers), ...listEntries(spec?.containers)].map(([, each]) => each)
  const volumeMounts = containers.flatMap(listMounts)
  return containers.some((container) => {
    const pod = {
      ...workload,
      kind: 'Pod',
      spec: { volumes: spec?.volumes, containers: [{ ...container, volumeMounts }] },
    }
    return !listPodReferences(pod).some((each) => each.kind === kind && each.name === metadata.name)
  })
}

export function toWriter(manifest: ManifestObject): PossibleWriter {
  const { object } = manifest
  const { name, generateName = '', namespace = 'default' } = object.metadata
  const spec = findPodSpec(object)
  return {
    id: formatObjectId(object.kind, { name: name || generateName, namespace }),
    hasGeneratedName: !name,
    namespace,
    serviceAccount: spec?.serviceAccountName || spec?.serviceAccount || 'default',
    isHook: isHook(manifest),
  }
}

export const isWriterId = (id: string, writer: PossibleWriter): boolean =>
  writer.hasGeneratedName ? id.startsWith(writer.id) : id === writer.id

/** Whether the pod belongs to the writer, and has its ServiceAccount. */
export function actsAsWriter(pod: Pod, writer: PossibleWriter): boolean {
  const { kind, name } = inferWorkload(pod)
  const id = formatObjectId(kind, { ...pod.metadata, name })
  return isWriterId(id, writer) && pod.spec.serviceAccountName === writer.serviceAccount
}

export const hasToken = ({ spec: { volumes = [] } }: Pod): boolean =>
  volumes.some(({ projected }) => projected?.sources?.some((each) => each.serviceAccountToken))

/** A POST has no name for `resourceNames` to match. A server-side apply has one, but needs `patch` as well. */
export function allowsCreation(rules: readonly rbac.PolicyRule[], { resource, object }: ManifestObject): boolean {
  const allows = (verb: string, name = '') => rules.some((rule) => ruleAllows(rule, { verb, resource, name }))
  return allows('create') || ['create', 'patch'].every((verb) => allows(verb, object.metadata.name))
}

export const containsName = (text: string, name: string): boolean => text.split(/[^\w.-]+/).includes(name)

/** Whether a container's command line, variables or files have the object's name, or one of its RBAC rules does. */
export function isGivenName(
  names: readonly GivenName[],
  rules: readonly rbac.PolicyRule[],
  { resource, object }: ManifestObject,
): boolean {
  const { name } = object.metadata
  const namesObject = (rule: rbac.PolicyRule) =>
    rule.resourceNames?.includes(name) && rule.verbs.some((verb) => ruleAllows(rule, { verb, resource, name }))
  return rules.some(namesObject) || names.some((each) => each.name === name && (each.resource ?? resource) === resource)
}

/** Whether the name is given as that of a Secret or ConfigMap. A database or a Deployment often has the same name. */
export function isNamedAsObject(
  names: readonly GivenName[],
  rules: readonly rbac.PolicyRule[],
  manifest: ManifestObject,
): boolean {
  const { namespace: ownNamespace } = manifest.object.metadata
  const uses = names.filter(({ mentionsKind, namespace = ownNamespace }) => mentionsKind && namespace === ownNamespace)
  return isGivenName(uses, rules, manifest)
}

/** Whether the name is in a command line or a literal variable of a manifest, which may not be valid. */
export function declaresName(workload: ApiObject, name: string): boolean {
  const spec = findPodSpec(workload)
  return [...listEntries(spec?.initContainers), ...listEntries(spec?.containers)].some(([, { command, args, env }]) => {
    const settings = [
      ...listEntries(env).map(
        ([, each]) => ({ kind: 'variable', name: `${each.name}`, value: `${each.value ?? ''}` }) as const,
      ),
      { kind: 'command', name: '', value: [command, args].flat().join(' ') } as const,
    ]
    const names = listGivenNames(settings, { namespace: '', namespaces: [], runsToCompletion: false })
    return names.some((each) => each.name === name)
  })
}

/** Returns the namespace with which the object's name is given, if it is never given with the object's own. */
export function findOtherNamespace(names: readonly GivenName[], { metadata }: ApiObject): string | undefined {
  const namespaces = names.filter(({ name }) => name === metadata.name).map(({ namespace }) => namespace)
  return namespaces.some((each) => each === undefined || each === metadata.namespace) ? undefined : namespaces[0]
}

/** The assumptions under which a script succeeds without having done all its work. */
export const SCRIPT_GAPS: readonly SimulationGapId[] = [
  'unknown-program',
  'network-client',
  'shell-syntax',
  'shell-limit',
]

/** A tool of a base image, such as `chown`, writes no API object. A script that reads an unknown file is abandoned. */
function mayHideWrite({ feature, detail = '' }: SimulationGapOccurrence): boolean {
  return feature === 'image-file' || (SCRIPT_GAPS.includes(feature) && !isShortLivedProgram(detail))
}

export interface StartedContainer {
  readonly id: string
  readonly name: string
  readonly origin: ContainerManifestSource
  readonly program: ContainerProgram
  /** Undefined while the container runs. */
  readonly exitCode: number | undefined
  /** Whether its script is running a program that is not simulated. */
  readonly isInUnknownProgram: boolean
}

/** Reads the records of the container runtime, because the actor of a container ends with its process. */
export function listStartedContainers(
  system: ActorSystem,
  options: ResolvedClusterOptions,
  pod: Pod,
): StartedContainer[] {
  const address = getRuntimeAddress(pod.spec.nodeName ?? '', options.runtime)
  const runtime = system.peek(address)?.context as ContainerdContext | undefined
  if (runtime === undefined) return []
  const records = runtime.containers.values().filter((each) => each.pod.uid === pod.metadata.uid && each.startedAt > 0)
  return records.flatMap((record) => {
    const { origin, metadata } = record.config
    const sandbox = runtime.sandboxes.get(record.sandbox)
    if (origin === undefined || sandbox === undefined) return []
    const input = buildContainerInput(runtime, record, sandbox, address)
    const processes = readContext(system, getContainerAddress(runtime, record.id))?.shell.processes ?? []
    return {
      id: record.id,
      name: metadata.name,
      origin,
      program: resolveContainerProgram(input, createContainerFileSystem(input)),
      exitCode: record.exit?.exitCode,
      isInUnknownProgram: processes.some(isRunningUnsimulatedProgram),
    }
  })
}

/**
 * Whether the container has run code whose writes are neither simulated nor declared. A task has to succeed first,
 * since it may yet fail, or create the object with a simulated kubectl.
 */
export function hasRunUnknownCode(container: StartedContainer, gaps: readonly SimulationGapOccurrence[]): boolean {
  const { origin, program, exitCode } = container
  const { behaviour } = program
  if ((behaviour.creates ?? behaviour.program ?? behaviour.actor) !== undefined) return false
  const isSuccessful = origin.runsToCompletion ? exitCode === 0 : exitCode === undefined
  if (!isSuccessful) return false
  if (program.runs !== 'script') return program.writesUnknownFiles === true
  if (!origin.runsToCompletion) return container.isInUnknownProgram
  return gaps.some((gap) => gap.object === origin.object && gap.field === origin.field && mayHideWrite(gap))
}
