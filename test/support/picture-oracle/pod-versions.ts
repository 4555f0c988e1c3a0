/** Rule 2: the pods of one template look alike in all views, and unlike the other pods of their workload. */
import { isDeepStrictEqual } from 'node:util'
import type { ApiObject, ReplicaSet } from '#protocol/objects'
import { formatVersion, getVersionColor } from '#runtime/diagrams/versions'
import { drawTimeline } from '#runtime/inspection/pictures/draw'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import type { ClusterTrace, ObjectRevision } from '#runtime/inspection/trace/trace'
import { formatPlace, listPodRevisions, readPodViews } from './pod-views.ts'
import type { PictureRule } from './types.ts'

type VersionReader = (revision: ObjectRevision) => string | undefined

const TEMPLATE_RESOURCES = ['replicasets', 'replicationcontrollers', 'jobs', 'controllerrevisions']
const GENERATED_LABEL = /(pod-template-hash|controller-uid|job-name)$/

const findOwner = (object: ApiObject | undefined) => object?.metadata.ownerReferences?.find((each) => each.controller)

/** Reads the content of a pod's template from the object that its controller created it from. */
function findOrigin(pod: ApiObject, sources: ReadonlyMap<string, ApiObject>) {
  const { namespace, labels } = pod.metadata
  const owner = findOwner(pod)
  const hash = labels?.['controller-revision-hash']
  const source =
    sources.get(`${namespace}/${owner?.kind}/${owner?.name}`) ??
    sources.get(`${namespace}/ControllerRevision/${owner?.kind === 'DaemonSet' ? `${owner.name}-${hash}` : hash}`)
  if (owner === undefined || source === undefined) return undefined
  const { kind, name } = findOwner(source) ?? owner
  const { metadata, spec } = ((Reflect.get(source, 'data') ?? source) as ReplicaSet).spec.template ?? {}
  const ownLabels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !GENERATED_LABEL.test(key))
  const template = [Object.fromEntries(ownLabels), metadata?.annotations, spec]
  return { workload: `${namespace}/${kind}/${name}`, template }
}

/** No workload may be in the middle of a rollout when the story begins. */
export const checkPodVersions: PictureRule = (cluster) => {
  const sources = new Map<string, ApiObject>()
  const templatesByWorkload = new Map<string, unknown[]>()
  const uidsByRevision = new Map<number, string | undefined>()
  const podsByUid = new Map<string | undefined, { readonly templates: unknown[]; readonly index: number }>()
  const addSource = (object: ApiObject) =>
    sources.set(`${object.metadata.namespace}/${object.kind}/${object.metadata.name}`, object)
  const addPod = (pod: ApiObject) => {
    const { uid, resourceVersion } = pod.metadata
    if (!uidsByRevision.has(Number(resourceVersion))) uidsByRevision.set(Number(resourceVersion), uid)
    const origin = findOrigin(pod, sources)
    if (origin === undefined || podsByUid.has(uid)) return
    const templates = templatesByWorkload.get(origin.workload) ?? []
    templatesByWorkload.set(origin.workload, templates)
    const isSame = (template: unknown) => isDeepStrictEqual(template, origin.template)
    if (!templates.some(isSame)) templates.push(origin.template)
    podsByUid.set(uid, { templates, index: templates.findIndex(isSame) })
  }
  const subscriptions = [
    ...TEMPLATE_RESOURCES.map((resource) => cluster.watch$(resource).subscribe(({ object }) => addSource(object))),
    cluster.watch$('pods').subscribe(({ object }) => addPod(object)),
  ]
  const getVersion: VersionReader = ({ revision }) => {
    const pod = podsByUid.get(uidsByRevision.get(revision))
    return pod && pod.templates.length > 1 ? formatVersion(pod.index) : undefined
  }
  return (trace) => {
    for (const subscription of subscriptions) subscription.unsubscribe()
    return [checkViews, checkSequences, checkColors].flatMap((check) => [...check(trace, getVersion)])
  }
}

function* checkViews(trace: ClusterTrace, getVersion: VersionReader): Generator<string> {
  for (const { revision, views } of readPodViews(trace))
    for (const { view, version } of views)
      if (version !== getVersion(revision))
        yield `${formatPlace(trace, revision)} has the version ${getVersion(revision)}, but the ${view} says ${version}`
}

function* checkSequences(trace: ClusterTrace, getVersion: VersionReader): Generator<string> {
  const revisions = listPodRevisions(trace)
  const middleMs = trace.getTimeMs(Math.floor(trace.steps.length / 2))
  for (const range of [{}, { until: middleMs }, { since: middleMs }]) {
    const { names = [] } = selectSequence(trace, { ...range, limit: Infinity })
    if (new Set(names.map(({ short }) => short)).size < names.length) yield 'two objects have the same short name'
    for (const { short, full } of names) {
      const revision = revisions.find(({ key }) => key.endsWith(`/${full}`))
      if (revision === undefined || short === full) continue
      const version = getVersion(revision) ?? 'A'
      if (!new RegExp(`-${version}\\d+$`).test(short))
        yield `${full} has the version ${version}, but the sequence calls it ${short}`
    }
  }
}

function* checkColors(trace: ClusterTrace, getVersion: VersionReader): Generator<string> {
  if (selectTimeline(trace).sections.length === 0) return
  const lanes = drawTimeline(trace).split('\n')
  for (const { revision, views } of readPodViews(trace)) {
    if (views[0]?.severity !== 'healthy') continue
    const lane = lanes.find((line) => line.startsWith(`<g data-object="${revision.key}"`)) ?? ''
    const fill = new RegExp(`data-step="${revision.step}">.*? fill="(.*?)"`).exec(lane)?.[1]
    const expected = getVersionColor(getVersion(revision) ?? 'A')
    if (fill !== undefined && fill !== expected) yield `${formatPlace(trace, revision)} is ${fill}, not ${expected}`
  }
}
