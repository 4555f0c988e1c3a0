/** Derives the changes of a run from its messages. */
import { toNamespacedKey } from '#protocol/objects'
import type { ClusterTrace, ObjectRevision } from '../trace.ts'
import type { Change } from './types.ts'

type UnlinkedChange = Omit<Change, 'id' | 'cause'>

const RELAY_COMPONENTS = new Set(['etcd', 'kube-apiserver', 'load-balancer'])

/** Lists the changes of a trace, ordered by step. */
export function listChanges(trace: ClusterTrace): readonly Change[] {
  const writes = [...trace.objects.values()].flatMap((revisions) =>
    revisions.flatMap((revision, i) => (revision.cause < 0 ? [] : toWrite(trace, revision, revisions[i - 1]))),
  )
  const changes = [...listInterventions(trace), ...writes].sort((a, b) => a.step - b.step)
  const idsByStep = new Map(changes.map(({ revision, step }, id) => [revision?.cause ?? step, id]))
  const findCause = ({ decisionStep }: UnlinkedChange, id: number): number => {
    for (const step of trace.walkCauses(decisionStep)) {
      const cause = idsByStep.get(step)
      if (cause !== undefined && cause < id) return cause
    }
    return -1
  }
  return changes.map((change, id) => ({ ...change, id, cause: findCause(change, id) }))
}

const listInterventions = (trace: ClusterTrace): UnlinkedChange[] =>
  trace.markers.flatMap(({ kind, step, text }) => {
    if (kind !== 'command' && kind !== 'fault') return []
    return { ...locate(trace, step, step), kind, subject: '', label: text, isBackground: false }
  })

function toWrite(trace: ClusterTrace, revision: ObjectRevision, previous: ObjectRevision | undefined): UnlinkedChange {
  const [resource = '', namespace, name = ''] = revision.key.split('/')
  const kind = trace.resources.get(resource)?.kind ?? resource
  const verb = previous?.json === undefined ? 'create' : 'update'
  return {
    ...locate(trace, revision.step, findDecisionStep(trace, revision.cause)),
    kind: 'write',
    revision,
    subject: `${kind} ${toNamespacedKey(namespace || undefined, name)}`,
    label: revision.json === undefined ? 'delete' : verb,
    isBackground: kind === 'Lease' || kind === 'Event',
  }
}

function findDecisionStep(trace: ClusterTrace, writeStep: number): number {
  for (const step of trace.walkCauses(writeStep)) {
    const actor = trace.actors[trace.steps[step]?.actor ?? -1]
    if (actor !== undefined && !RELAY_COMPONENTS.has(actor.component) && actor.machine !== 'api-client') return step
  }
  return writeStep
}

function locate(trace: ClusterTrace, step: number, decisionStep: number) {
  const { component = '', host = '' } = trace.actors[trace.steps[decisionStep]?.actor ?? -1] ?? {}
  return { step, atMs: trace.getTimeMs(step), decisionStep, component, host }
}
